package validator

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/synth/internal/nodefiles"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
)

// maxSettingsBytes is more than the size of an env file, and less than that of an interpreter.
const maxSettingsBytes = 256 << 10

var (
	// word matches a part of a command that may be a path.
	word = lazy.Regexp(`"[^"]*"|'[^']*'|[^\s"'=;&|()]+`)
	// settingsName matches the files that tools read without being told to.
	settingsName = lazy.Regexp(`^\.env|\.env$|^\.npmrc$|^pnpm-workspace\.yaml$`)
	// unknownEnvFile matches a command whose env file only the shell can locate.
	unknownEnvFile = lazy.Regexp(`(?s)env-file\S*[= ]\S*[$~\x60]|\bcd\s.*(env-file|dotenv)`)
	// restricted matches the options with which Node.js may refuse to read the script.
	restricted = lazy.Regexp(`--(experimental-)?(permission|policy)\b`)
	// sourceFile matches the code of a Node.js app, which gets the user's own NODE_OPTIONS back. A Python app does not, so a default that
	// its entry file gives the variable would not apply.
	sourceFile = lazy.Regexp(`\.[cm]?[jt]s$`)
)

// conflicts reports whether setting NODE_OPTIONS could change how a command runs. Node.js and the dotenv libraries ignore a value in a file
// if the environment has the variable.
func conflicts(command, dir string, getenv func(string) string) bool {
	if getenv("npm_config_node_options")+getenv("NPM_CONFIG_NODE_OPTIONS") != "" || restricted().MatchString(getenv("NODE_OPTIONS")) {
		return true
	}

	files := append(strings.Fields(getenv("UV_ENV_FILE")), getenv("DOTENV_CONFIG_PATH"), filepath.Join(getenv("HOME"), ".npmrc"))
	for _, name := range []string{"npm_config_userconfig", "npm_config_globalconfig"} {
		files = append(files, getenv(name), getenv(strings.ToUpper(name)))
	}
	for _, line := range withScripts(command, dir) {
		if nodefiles.Options().MatchString(line) || unknownEnvFile().MatchString(line) || restricted().MatchString(line) {
			return true
		}
		files = append(files, slices.DeleteFunc(words(line), sourceFile().MatchString)...)
	}
	for _, parent := range nodefiles.WithParents(dir) {
		entries, _ := os.ReadDir(parent) // A directory that can't be read is not the user's.
		for _, entry := range entries {
			if settingsName().MatchString(entry.Name()) {
				files = append(files, filepath.Join(parent, entry.Name()))
			}
		}
	}

	return slices.ContainsFunc(files, func(name string) bool {
		file := nodefiles.Resolve(dir, name)
		info, err := os.Stat(file)
		return err == nil && !info.IsDir() && info.Size() <= maxSettingsBytes && nodefiles.MaySetOptions(file)
	})
}

// withScripts returns a command, and the shell scripts and scripts of package.json that it may run.
func withScripts(command, dir string) []string {
	var manifest struct{ Scripts map[string]string }
	_ = nodefiles.ReadJSON(filepath.Join(dir, "package.json"), &manifest) // Without a valid file, no script of it runs.

	lines := []string{command}
	for i := 0; i < len(lines); i++ {
		for _, name := range words(lines[i]) {
			script := manifest.Scripts[name]
			if strings.HasSuffix(name, ".sh") {
				text, _ := input.File(nodefiles.Resolve(dir, name), limits.Settings)
				script = string(text)
			}
			if !slices.Contains(lines, script) {
				lines = append(lines, script)
			}
		}
	}
	return lines
}

// words returns the words of a command without their quotes.
func words(line string) []string {
	all := word().FindAllString(line, -1)
	for i, quoted := range all {
		all[i] = strings.Trim(quoted, `"'`)
	}
	return all
}
