package planner

import (
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// withoutIgnoredInputs returns a template without the read-only properties that CloudFormation ignores, and warns of each. No provider
// could send them.
func (c *comparison) withoutIgnoredInputs(t *template.Template) (*template.Template, error) {
	var edited *template.Template
	for _, id := range t.Order {
		r := t.Resources[id]
		for _, name := range resourcetype.Of(r.Type).IgnoredInputs {
			if r.Properties[name] == nil || !t.Live(id, c.facts.Conditions) {
				continue
			}

			if edited == nil {
				edited = new(*t)
				edited.Document = format.Clone(t.Document)
			}
			resources, _ := edited.Document["Resources"].(map[string]any)
			resource, _ := resources[id].(map[string]any)
			properties, _ := resource["Properties"].(map[string]any)
			delete(properties, name)

			c.add(diag.Diagnostics{{
				Severity: diag.Warning, Code: "read_only_property", LogicalID: id, Path: "Properties." + name,
				Summary: name + " is set by AWS", Detail: "the value in the template is ignored", Next: "Remove the property.",
			}})
		}
	}
	if edited == nil {
		return t, nil
	}

	body, err := edited.Encode()
	if err != nil {
		return nil, err
	}
	return template.Parse(body)
}
