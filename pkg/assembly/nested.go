package assembly

import (
	"encoding/json"
	"maps"
	"path/filepath"
	"slices"
	"strings"
)

// Nested takes the path and the content of a nested stack's template, where s is the root stack. It finds the stacks that this template
// nests in turn, and returns the paths of their templates by logical ID. Like Read, Nested fails if a template is missing or outside the
// assembly.
func (a *Assembly) Nested(s *Stack, path string, body []byte) (map[string]string, error) {
	r := reader{root: a.Dir, files: a.files}
	// At every depth, the CDK's paths are relative to the directory of the root stack's template.
	return r.nestedTemplates(filepath.Dir(s.TemplatePath), &Stack{TemplatePath: path, Template: body, files: s.files})
}

// fileSource is the source of a file asset: a path that is relative to the directory of its manifest.
type fileSource struct{ dir, path string }

// sourceAt returns the file asset whose object key appears at the end of a TemplateURL. The URL is an expression that contains the key as
// literal text.
func (s *Stack) sourceAt(url json.RawMessage) (found fileSource) {
	for _, key := range slices.Sorted(maps.Keys(s.files)) {
		if strings.Contains(string(url), "/"+key+`"`) {
			found = s.files[key]
		}
	}
	return found
}
