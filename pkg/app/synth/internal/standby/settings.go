package standby

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/synth/internal/nodefiles"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
)

// settingFiles are the files in each directory of a project that can affect how its app starts. They choose the version of Node.js,
// configure npm, Node.js and tsx, or change when packages are installed.
var settingFiles = []string{
	".nvmrc", ".node-version", ".tool-versions", "mise.toml", ".mise.toml",
	".npmrc", "package.json", "tsconfig.json",
	"node_modules", "node_modules/.bin", "node_modules/.package-lock.json",
}

// Settings returns the current state of the files that affect how the command starts, by path. A process that was started with other
// settings must not be used. The process itself checks the files that it reads later.
func (c *Command) Settings() map[string]string {
	settings := map[string]string{}
	dirs := nodefiles.WithParents(c.dir)
	if entry := c.realEntry(); entry != "" {
		// Only the location of the entry counts, because its content is read after the process is resumed.
		settings[c.path(c.entry)] = entry
		dirs = append(dirs, nodefiles.WithParents(filepath.Dir(entry))...)
	}
	files := slices.Clone(c.named)
	if c.home != "" {
		files = append(files, filepath.Join(c.home, ".npmrc"))
	}
	names := settingFiles
	if c.python {
		names = slices.Concat(names, pythonSettingFiles)
	}
	for _, dir := range dirs {
		for _, name := range names {
			files = append(files, filepath.Join(dir, name))
		}
	}
	for _, file := range files {
		if _, seen := settings[file]; !seen {
			settings[file] = stateOf(file)
		}
	}
	return settings
}

// realEntry returns the path of the entry without symbolic links, or "" if the command does not name an existing file.
func (c *Command) realEntry() string {
	entry, err := filepath.EvalSymlinks(c.path(c.entry))
	if err != nil {
		return ""
	}
	if info, err := os.Stat(entry); err != nil || info.IsDir() {
		return ""
	}
	return entry
}

// stateOf returns a text that changes when a file's content or a directory's list of entries changes.
func stateOf(path string) string {
	info, err := os.Stat(path)
	if err != nil {
		return ""
	}
	if info.Mode().IsRegular() {
		if text, err := input.File(path, limits.Settings); err == nil {
			return fmt.Sprintf("%x", sha256.Sum256(text))
		}
	}
	return fmt.Sprint(info.Size(), info.ModTime().UnixNano())
}
