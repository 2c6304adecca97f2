package bundlecache

import (
	"path/filepath"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/synth/internal/nodefiles"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// packageName matches the package in an import.
var packageName = lazy.Regexp(`^(@[^/]*/)?[^/]*`)

// alias is an entry of "paths" in a tsconfig file of the directory dir.
type alias struct {
	dir, pattern string
	targets      []string
}

// firstVisit reports whether a path was not surveyed yet.
func (s *survey) firstVisit(path string) bool {
	first := !s.visited[path]
	s.visited[path] = true
	return first
}

// settingsAbove surveys the files that configure esbuild for the inputs in a directory.
func (s *survey) settingsAbove(dir string) {
	for ; s.firstVisit(dir); dir = filepath.Dir(dir) {
		s.manifest(dir)
		// esbuild ignores the tsconfig files of installed packages, whose bases are often missing.
		if !strings.Contains(dir+"/", "/node_modules/") {
			s.tsconfig(filepath.Join(dir, "tsconfig.json"))
			s.tsconfig(filepath.Join(dir, "jsconfig.json"))
		}
		if s.route(filepath.Join(dir, ".pnp.cjs")) { // Yarn's Plug'n'Play has its own resolution.
			s.unsure = true
		}
	}
}

// readSettings notes the state of a file of settings. It decodes the file and returns true if it exists and was not surveyed yet.
func (s *survey) readSettings(file string, into any) bool {
	if !s.file(file) || !s.firstVisit(file) {
		return false
	}
	if nodefiles.ReadJSON(file, into) != nil {
		s.unsure = true
	}
	return true
}

// manifest surveys the package.json of a directory, and the places to which it redirects imports.
func (s *survey) manifest(dir string) {
	var manifest struct{ Main, Module, Imports any }
	if !s.readSettings(filepath.Join(dir, "package.json"), &manifest) {
		return
	}

	for _, main := range jsonvalue.Texts([]any{manifest.Main, manifest.Module}) {
		s.place(filepath.Join(dir, main))
	}
	for _, target := range jsonvalue.Texts(manifest.Imports) {
		fixed, _, _ := strings.Cut(target, "*")
		s.imported(dir, fixed)
	}
}

// tsconfig surveys a tsconfig file, which need not exist, and its bases.
func (s *survey) tsconfig(file string) {
	var config struct {
		Extends         any
		CompilerOptions struct {
			BaseURL *string
			Paths   map[string][]string
		}
	}
	if !s.readSettings(file, &config) {
		return
	}
	if resolved, err := filepath.EvalSymlinks(file); err == nil { // Its relative paths may count from there.
		s.tsconfig(resolved)
	}

	dir := filepath.Dir(file)
	if base := config.CompilerOptions.BaseURL; base != nil {
		s.baseURLs = append(s.baseURLs, nodefiles.Resolve(dir, *base))
	}
	for pattern, targets := range config.CompilerOptions.Paths {
		s.aliases = append(s.aliases, alias{dir: dir, pattern: pattern, targets: targets})
	}
	for _, name := range jsonvalue.Texts(config.Extends) {
		s.base(dir, name)
	}
}

// base surveys the files that "extends" in a directory may mean.
func (s *survey) base(dir, name string) {
	paths := []string{nodefiles.Resolve(dir, name)}
	if !isPath(name) {
		paths = s.installed(dir, name)
		for _, root := range s.installed(dir, packageName().FindString(name)) {
			paths = append(paths, s.exportedSettings(root)...)
		}
	}

	for _, path := range paths {
		for _, suffix := range []string{"", ".json", "/tsconfig.json"} {
			s.tsconfig(path + suffix)
		}
	}
}

// exportedSettings returns the JSON files that the package in a directory offers under other names.
func (s *survey) exportedSettings(dir string) (files []string) {
	file := filepath.Join(dir, "package.json")
	if !s.file(file) {
		return nil
	}
	var manifest struct{ Exports, Tsconfig any }
	if nodefiles.ReadJSON(file, &manifest) != nil {
		s.unsure = true
	}

	for _, target := range jsonvalue.Texts([]any{manifest.Exports, manifest.Tsconfig}) {
		s.unsure = s.unsure || strings.Contains(target, "*")
		if strings.HasSuffix(target, ".json") && filepath.Base(target) != "package.json" {
			files = append(files, filepath.Join(dir, target))
		}
	}
	return files
}

// aliased returns the paths to which any of the tsconfig files may redirect the import of a package.
func (s *survey) aliased(name string) (paths []string) {
	for _, base := range s.baseURLs {
		paths = append(paths, filepath.Join(base, name))
	}

	for _, a := range s.aliases {
		prefix, suffix, _ := strings.Cut(a.pattern, "*")
		rest, hasPrefix := strings.CutPrefix(name, prefix)
		wildcard, hasSuffix := strings.CutSuffix(rest, suffix)
		if !hasPrefix || !hasSuffix {
			continue
		}
		for _, base := range append([]string{a.dir}, s.baseURLs...) {
			for _, target := range a.targets {
				paths = append(paths, nodefiles.Resolve(base, strings.Replace(target, "*", wildcard, 1)))
			}
		}
	}

	s.unsure = s.unsure || strings.Contains(strings.Join(paths, ""), "${configDir}")
	return paths
}
