package planning

import (
	"context"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/run/internal/ledger"
	"github.com/slipway-cdk/slipway/pkg/run/internal/sealing"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/secret"
)

// Compute is diff.Compute for a record that cdkd may have written. That has the value of a plain SSM parameter where the template
// has a reference to it, which is no change while the parameter has that value.
func (planner Planner) Compute(ctx context.Context, stack runlog.StackRef, in diff.Input) (diff.Result, diag.Diagnostics) {
	result, diags := diff.Compute(in)
	recorded := in.Record
	for _, change := range result.Changes {
		was := ledger.Recorded(recorded, change.LogicalID)
		if was == nil {
			continue
		}
		current := func(at secret.Path, ref intrinsic.DynamicReference) (string, bool) {
			old, _ := secret.At(was.Properties, at)
			if text, ok := old.(string); !ok || strings.Contains(text, ref.Text) {
				return "", false
			}
			// What can't be read, or is a SecureString, stays a change.
			value, err := planner.Facts.Account.SSMParameter(ctx, stack.Account, stack.Region, strings.TrimSuffix(ref.Name+":"+ref.Version, ":"))
			return value, err == nil
		}
		same := *was
		for _, at := range sealing.PlainBy(result.Desired[change.LogicalID], current) {
			if old, _ := secret.At(was.Properties, at.Path); old != at.Value {
				continue
			}
			if in.Record == recorded {
				in.Record = ledger.Copy(recorded, stack)
			}
			same.Properties = secret.ReplaceIn(same.Properties, at.Path, at.Text)
			in.Record.Resources[change.LogicalID] = &same
		}
	}
	if in.Record == recorded {
		return result, diags
	}
	return diff.Compute(in)
}
