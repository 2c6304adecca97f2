package assembly

import (
	"bytes"
	"cmp"
	"errors"
	"io/fs"
	"path/filepath"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// ReadTemplate reads a template of the assembly by its absolute path. Like Stack.Template, the result is JSON in UTF-8. Each file is read
// once, so that a deploy gets the template that its plan has had. The caller must not change the result.
func (a *Assembly) ReadTemplate(path string) ([]byte, error) {
	if a.templates == nil {
		return a.files.template(path)
	}
	stored, _ := a.templates.LoadOrStore(path, sync.OnceValues(func() ([]byte, error) { return a.files.template(path) }))
	read, _ := stored.(func() ([]byte, error))
	return read()
}

func (r *reader) readTemplate(path string) ([]byte, error) {
	b, err := r.files.template(path)
	if err != nil {
		return nil, err
	}
	r.document(path)
	return b, nil
}

func (f files) template(path string) ([]byte, error) {
	b, err := f.read(path, limits.Template)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, diag.Diagnostics{{
			Severity: diag.Error,
			Code:     "invalid_assembly",
			Summary:  "the template is missing",
			Detail:   path + " does not exist",
			Next:     "Synthesize the app again, or copy the whole cloud assembly.",
		}}
	}
	if err == nil {
		b, err = input.Text(b)
	}
	if err == nil && isYAML(path, b) {
		b, err = template.FromYAML(b)
	}
	if problems, ok := errors.AsType[diag.Diagnostics](err); ok {
		why := problems[0]
		why.Detail = why.Summary + ": " + why.Detail
		why.Summary = "cannot read " + path
		why.Next = cmp.Or(why.Next, "Correct the template.")
		return nil, diag.Diagnostics{why}
	}
	if err != nil {
		return nil, unreadable(path, err.Error())
	}
	return b, nil
}

// isYAML reports whether a template is YAML, according to its file extension. If the extension is unknown, the template counts as YAML
// unless it starts with "{".
func isYAML(path string, text []byte) bool {
	switch strings.ToLower(filepath.Ext(path)) {
	case ".yaml", ".yml":
		return true
	case ".json":
		return false
	}
	return !bytes.HasPrefix(bytes.TrimSpace(text), []byte("{"))
}
