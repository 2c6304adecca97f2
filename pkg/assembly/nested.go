package assembly

import (
	"encoding/json"
	"maps"
	"path/filepath"
	"slices"
	"strings"
)

// Nested returns the equivalent of Stack.NestedTemplates for a nested stack of s. path is the nested stack's template, and body is its
// content. It fails like Read when a template is missing or lies outside of the assembly.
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
