package template

import (
	"encoding/json"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
)

// IsEmpty reports whether Parse rejects a template only because it has no resources. The CDK writes such a template for a stack without
// constructs. A malformed template is not empty, and neither is one with a macro, which may add resources.
func IsEmpty(data []byte) bool {
	var outline struct{ Resources map[string]struct{} }
	if json.Unmarshal(data, &outline) != nil || len(outline.Resources) > 0 {
		return false
	}
	_, err := Parse(data)
	if err == nil {
		return false
	}
	problems := diag.From(err)
	return len(problems) == 1 && problems[0].Code == codes.NoResources
}

func (p *parser) failWithoutResources() {
	p.diags = append(p.diags, diag.Diagnostic{
		Severity: diag.Error, Code: codes.NoResources, Path: "Resources", Summary: "the template has no Resources", Detail: "at least one resource is required",
	})
}
