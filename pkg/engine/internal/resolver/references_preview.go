package resolver

import (
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// refusePreview returns diagnostics if the stack reads a value from a preview that it does not belong to. preview is that of the producer.
func (r references) refusePreview(producer, preview string) error {
	requested := r.req.Options.Group
	if preview == "" || requested.Preview && requested.Name == preview || r.deployed.state.Group.PreviewName() == preview {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "preview_value_used", Summary: "the template reads a value of stack " + producer + ", which belongs to preview " + preview,
		Detail: "only the stacks of a preview can use its exports and outputs, because it expires", Next: "Read the value from a permanent stack.",
	}}
}
