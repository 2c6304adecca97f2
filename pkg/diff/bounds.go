package diff

import (
	"github.com/slipway-cdk/slipway/internal/model/madeup"
	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// outOfBounds reports a value that violates an enumeration, a pattern or a range in the schema. Without this check, AWS would reject the
// value in the middle of the run. A value that is already deployed is not reported, because AWS has accepted it, which shows that the
// schema is stricter than the service.
func outOfBounds(in *Input, r *template.Resource, t *schema.Type, properties map[string]any, p schema.Problem) diag.Diagnostics {
	value, _ := jsonvalue.At(properties, p.Path)
	if in.Closed && madeup.Is(value) { // don't validate a placeholder that Slipway itself generated for a parameter or an import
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
