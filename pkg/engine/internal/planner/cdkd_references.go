package planner

import (
	"context"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Compute is diff.Compute for state that cdkd may have written. cdkd stores the value of a plain SSM parameter where the template has a
// dynamic reference to it. That is not a change as long as the parameter still has the stored value.
func (planner Planner) Compute(ctx context.Context, stack addrs.StackRef, in diff.Input) (diff.Result, diag.Diagnostics) {
	result, diags := diff.Compute(in)
	recorded := in.Record
	for _, change := range result.Changes {
		was := workingstate.Entry(recorded, change.LogicalID)
		if was == nil {
			continue
		}
		properties, found := planner.restoreReferences(ctx, stack, was.Properties, result.Desired[change.LogicalID])
		if len(found) == 0 {
			continue
		}
		if in.Record == recorded {
			in.Record = workingstate.CopyRecord(recorded, stack)
		}
		same := *was
		same.Properties = properties
		same.SetResolved(append(was.Resolved(), found...))
		in.Record.Resources[change.LogicalID] = &same
	}
	if in.Record == recorded {
		return result, diags
	}
	return diff.Compute(in)
}

// evaluateOutputs is diff.EvaluateOutputs with the same allowance for cdkd's state as Compute.
func (planner Planner) evaluateOutputs(ctx context.Context, stack addrs.StackRef, in diff.Input) diff.OutputSet {
	set := diff.EvaluateOutputs(in)
	if in.Record == nil {
		return set
	}
	outputs, found := planner.restoreReferences(ctx, stack, in.Record.Outputs, set.Values)
	if len(found) == 0 {
		return set
	}
	in.Record = workingstate.CopyRecord(in.Record, stack)
	in.Record.Outputs = outputs
	return diff.EvaluateOutputs(in)
}

// restoreReferences returns recorded with the dynamic references of wanted in place of the values that they currently resolve to.
func (planner Planner) restoreReferences(ctx context.Context, stack addrs.StackRef, recorded, wanted map[string]any) (_ map[string]any, found []state.Resolved) {
	current := func(at jsonvalue.Path, ref intrinsic.DynamicReference) (string, bool) {
		old, _ := jsonvalue.At(recorded, at)
		if text, ok := old.(string); !ok || strings.Contains(text, ref.Text) {
			return "", false
		}
		// A parameter that can't be read, or is a SecureString, still counts as a change.
		value, err := planner.Facts.Account.SSMParameter(ctx, stack.Account, stack.Region, strings.TrimSuffix(ref.Name+":"+ref.Version, ":"))
		return value, err == nil
	}
	for _, at := range secrets.PlainReferencesWith(wanted, current) {
		if old, _ := jsonvalue.At(recorded, at.Path); old == at.Value {
			recorded = jsonvalue.ReplaceIn(recorded, at.Path, at.Text)
			found = append(found, at)
		}
	}
	return recorded, found
}
