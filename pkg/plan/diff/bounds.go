package diff

import (
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// outOfBounds reports a value that violates an enumeration, a pattern or a range in the schema. Without this check, AWS would reject the
// value in the middle of the deploy. A value that is already deployed is not reported. AWS has accepted it, so the schema must be too
// strict.
func outOfBounds(in *Input, r *template.Resource, t *schema.Type, properties map[string]any, p schema.Problem) diag.Diagnostics {
	value, _ := jsonvalue.At(properties, p.Path)
	if was := in.recorded(r.LogicalID); was != nil && was.ResourceType == r.Type {
		if before, _ := jsonvalue.At(was.Properties, p.Path); before != nil && (&comparer{t: t}).equal(p.Path, before, value) {
			return nil
		}
	}
	d := problem(r, t, p)
	if in.Unvalidated || p.Doubtful {
		d.Severity = diag.Warning
		return diag.Diagnostics{d}
	}
	d.Next = "Correct the value. If AWS takes it all the same, pass --disable-validation."
	if in.Closed {
		d.Next = "Correct the value. The sandbox enforces this rule of the schema, even if AWS does not."
	}
	return diag.Diagnostics{d}
}
