package bundlecache

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"path/filepath"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/synth/internal/nodefiles"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
)

// coarsestTime is the resolution of a file system whose times are whole seconds, at worst.
const coarsestTime = 2 * time.Second

// metafile is the file that esbuild writes with --metafile. Its paths are relative to the directory of the call.
type metafile struct {
	Inputs map[string]struct {
		// Original is the import as it is written. For one that is not bundled, such as a missing optional package, Path has that.
		Imports []struct{ Path, Original string }
	}
	Outputs map[string]struct{}
}

// survey collects the facts on which a bundle depends. The metafile lists only the files that esbuild has bundled, but not its settings
// or the places where it has found nothing. The survey does not repeat esbuild's resolution. It covers every place that an import may mean.
type survey struct {
	call  call
	disk  disk
	facts map[probe]string
	// visited has the directories and the files of settings that were surveyed.
	visited map[string]bool
	// baseURLs and aliases are the "baseUrl" and "paths" of all tsconfig files.
	baseURLs []string
	aliases  []alias
	// unsure is true if the facts may be incomplete, or may have changed while esbuild ran.
	unsure bool
}

// factsOf returns the facts on which the result of a call depends. It returns false in any doubt.
func factsOf(c call, meta metafile) (map[probe]string, bool) {
	s := survey{call: c, disk: disk{}, facts: map[probe]string{}, visited: map[string]bool{}}
	s.file(c.program)
	s.settingsAbove(c.dir)
	if c.tsconfig != "" {
		s.tsconfig(c.tsconfig)
	}

	type request struct{ dir, name string }
	imports := map[request]bool{}
	for _, entry := range c.entries {
		s.place(c.path(entry))
		imports[request{c.dir, entry}] = true
	}
	for name, source := range meta.Inputs {
		if strings.HasPrefix(name, "<define:") { // This is a value of --define.
			continue
		}
		s.input(c.path(name))
		for _, i := range source.Imports {
			imports[request{filepath.Dir(c.path(name)), cmp.Or(i.Original, i.Path)}] = true
		}
	}

	// The imports come last, because they need the aliases.
	for i := range imports {
		s.imported(i.dir, i.name)
	}
	return s.facts, !s.unsure
}

// note records the response to a probe, and returns it.
func (s *survey) note(p probe) string {
	if state, known := s.facts[p]; known {
		return state
	}
	state, changed := s.disk.observe(p)
	s.facts[p] = state

	if changed.Nanosecond() == 0 {
		changed = changed.Add(coarsestTime)
	}
	// The directories above the project, such as the home directory, change all the time.
	aboveProject := p.kind == namesakes && strings.HasPrefix(s.call.dir, strings.TrimSuffix(p.path, "/")+"/")
	if !changed.Before(s.call.began) && !aboveProject {
		s.unsure = true
	}
	return state
}

// file notes the state of a file, and reports whether it exists.
func (s *survey) file(path string) bool {
	if !s.route(path) {
		return false
	}
	state := s.note(probe{kind: content, path: path})
	return state != "" && state != isDirectory
}

// route notes the namesakes of a path and of each of its directories. It returns false if there are none, so that nothing below it exists.
func (s *survey) route(path string) bool {
	dir := filepath.Dir(path)
	p := probe{kind: namesakes, path: dir, stem: stemOf(filepath.Base(path))}
	if state, known := s.facts[p]; known {
		return state != ""
	}
	return dir == path || (s.route(dir) && s.note(p) != "")
}

// input surveys a file that esbuild has read.
func (s *survey) input(path string) {
	if !s.file(path) {
		s.unsure = true
		return
	}

	s.note(probe{kind: names, path: filepath.Dir(path)})
	s.settingsAbove(filepath.Dir(path))
	if s.call.sourceMap {
		s.sourceMapOf(path)
	}
}

// imported surveys the places that an import in a directory may mean.
func (s *survey) imported(dir, name string) {
	switch {
	case strings.Contains(name, "*"): // For an import with a variable, esbuild bundles a whole tree.
		s.unsure = true
	case isPath(name):
		s.place(nodefiles.Resolve(dir, name))
	default:
		for _, path := range append(s.aliased(name), s.installed(dir, name)...) {
			s.place(path)
		}
	}
}

func isPath(name string) bool {
	first, _, _ := strings.Cut(name, "/")
	return first == "" || first == "." || first == ".."
}

// installed returns the paths at which the import of a package may be found.
func (s *survey) installed(dir, name string) (paths []string) {
	for _, parent := range nodefiles.WithParents(dir) {
		paths = append(paths, filepath.Join(parent, "node_modules", name))
	}
	for _, root := range s.call.nodePath {
		paths = append(paths, filepath.Join(s.call.path(root), name))
	}
	return paths
}

// place surveys a path that may lack its extension, or be a directory.
func (s *survey) place(path string) {
	s.route(filepath.Join(path, "index"))
	s.manifest(path)
}

// sourceMapOf surveys the source map of an input, and its sources. esbuild copies both into the bundle's map.
func (s *survey) sourceMapOf(path string) {
	const marker = " sourceMappingURL="
	text, err := input.File(path, limits.Document)
	s.unsure = s.unsure || err != nil
	at := bytes.LastIndex(text, []byte(marker))
	if at < 0 {
		return
	}
	line, _, _ := strings.Cut(string(text[at+len(marker):]), "\n")
	name, _, _ := strings.Cut(strings.TrimSpace(line), " ")

	if _, inline, found := strings.Cut(name, ";base64,"); found {
		text, err = base64.StdEncoding.DecodeString(inline)
	} else {
		s.unsure = s.unsure || strings.ContainsAny(name, "%:?#") // This is more than a path.
		path = nodefiles.Resolve(filepath.Dir(path), name)
		if !s.file(path) {
			return
		}
		text, err = input.File(path, limits.Document)
	}

	var sourceMap struct {
		SourceRoot string
		Sources    []string
	}
	if err != nil || json.Unmarshal(text, &sourceMap) != nil {
		return // esbuild ignores it too.
	}
	for _, source := range sourceMap.Sources {
		s.file(nodefiles.Resolve(filepath.Dir(path), filepath.Join(sourceMap.SourceRoot, source)))
	}
}
