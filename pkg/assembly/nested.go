package assembly

import (
	"encoding/json"
	"maps"
	"path/filepath"
	"slices"
	"strings"
)

// Nested finds the stacks that are nested inside a nested stack, and returns the paths of their templates by logical ID. The s parameter is
// the root stack. The path and body parameters are the nested stack's template. Nested fails if a template is missing or outside the
// assembly.
func (a *Assembly) Nested(s *Stack, path string, body []byte) (map[string]string, error) {
	r := reader{root: a.Dir, files: a.files}
	// At every depth, the CDK's paths are relative to the directory of the root stack's template.
	return r.nestedTemplates(filepath.Dir(s.TemplatePath), &Stack{TemplatePath: path, Template: body, files: s.files})
}

// fileSource is the source of a file asset: a path that is relative to the directory of its manifest.
type fileSource struct{ dir, path string }

// sourceAt returns the local file that a nested stack's TemplateURL refers to. The URL is an expression such as Fn::Join. sourceAt searches
// the expression's text for a string that ends with the S3 key of one of the stack's file assets.
func (s *Stack) sourceAt(url json.RawMessage) (found fileSource) {
	for _, key := range slices.Sorted(maps.Keys(s.files)) {
		if strings.Contains(string(url), "/"+key+`"`) {
			found = s.files[key]
		}
	}
	return found
}
