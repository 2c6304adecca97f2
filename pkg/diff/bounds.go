package diff

import (
	"github.com/slipway-cdk/slipway/internal/model/madeup"
	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// outOfBounds tells of a value that breaks an enumeration, a pattern or a range of its type: AWS refuses it, and would do
// so in the middle of the run. What AWS has accepted already says nothing against a deploy: then the schema is stricter
// than the service, and there is no diagnostic.
func outOfBounds(in *Input, r *template.Resource, t *schema.Type, properties map[string]any, p schema.Problem) diag.Diagnostics {
	value, _ := jsonvalue.At(properties, p.Path)
	if in.Closed && madeup.Is(value) { // it has arrived through a parameter or an import
		return nil
	}
	if was := in.recorded(r.LogicalID); was != nil && was.ResourceType == r.Type {
		if before, _ := jsonvalue.At(was.Properties, p.Path); before != nil && (&comparer{t: t}).equal(p.Path, before, value) {
			return nil
		}
	}
	d := problem(r, t, p)
	if in.Unvalidated || p.Doubtful && !in.Closed {
		d.Severity = diag.Warning
		return diag.Diagnostics{d}
	}
	d.Next = "Correct the value. If AWS takes it all the same, pass --disable-validation."
	return diag.Diagnostics{d}
}
