package synth

import (
	"path"
	"path/filepath"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/filewatch"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

var globSyntax = lazy.Regexp(`[*?!\\\[\]{}]`)

// Sources returns the files to watch, so that a change to any of them triggers another deploy. The "watch" key of cdk.json selects the
// files, and the default is the app's whole directory. Like cdk watch, Sources excludes the app's output, hidden files and installed
// packages. For an existing assembly, it returns all of the assembly's files, and for a template file only that file.
func Sources(opts Options) (filewatch.Files, error) {
	s, err := newSession(opts)
	if err != nil {
		return filewatch.Files{}, err
	}
	if dir, ok := s.existingAssembly(); ok {
		return filewatch.Files{Root: dir, Include: []string{"**"}, Exclude: []string{"*.lock", ".slipway-*"}}, nil
	}
	if file, ok := s.templateFile(); ok {
		return filewatch.Files{Root: filepath.Dir(file), Include: []string{globSyntax().ReplaceAllString(filepath.Base(file), "?")}}, nil
	}
	files := filewatch.Files{
		Root: s.workDir, Include: []string{"**"},
		Exclude: []string{"**/.*", "**/node_modules", "**/__pycache__", contextFile},
	}
	if named := s.context.watch; named != nil {
		var include []string
		for _, pattern := range named.Include {
			if rest, negated := strings.CutPrefix(pattern, "!"); negated {
				files.Exclude = append(files.Exclude, s.relativePattern(rest))
				continue
			}
			include = append(include, s.relativePattern(pattern))
		}
		if len(include) > 0 {
			files.Include = include
		}
		for _, pattern := range named.Exclude {
			files.Exclude = append(files.Exclude, s.relativePattern(pattern))
		}
	}
	return files.Without(s.outDir), nil
}

// relativePattern converts a glob to the form that package filewatch expects: relative to the app's directory, without a leading "./" or a
// final slash. For example, "./lib/" becomes "lib".
func (s *session) relativePattern(pattern string) string {
	if rel, err := filepath.Rel(s.workDir, pattern); err == nil && filepath.IsAbs(pattern) {
		pattern = filepath.ToSlash(rel)
	}
	if pattern != "" {
		pattern = path.Clean(pattern)
	}
	if pattern == "." {
		return "**"
	}
	return pattern
}
