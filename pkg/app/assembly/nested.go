package assembly

import (
	"encoding/json"
	"maps"
	"path/filepath"
	"slices"
	"strings"
)

// Nested returns the template paths of the stacks that a nested stack itself contains, by logical ID. path and body are the file name and
// the content of the nested stack's template. s is the top-level stack. Nested fails if a template is missing or outside the assembly.
func (a *Assembly) Nested(s *Stack, path string, body []byte) (map[string]string, error) {
	r := reader{root: a.Dir, files: a.files}
	// However deeply a stack is nested, the CDK writes its template's path relative to the directory of the top-level stack's template.
	return r.nestedTemplates(filepath.Dir(s.TemplatePath), &Stack{TemplatePath: path, Template: body, files: s.files})
}

// fileSource says where a file asset is in the cloud assembly. path is relative to dir, the directory of the asset manifest.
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
