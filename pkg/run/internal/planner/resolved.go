package planner

import (
	"context"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/secret"
)

// Compute is diff.Compute for a record that cdkd may have written. That has the value of a plain SSM parameter where the template
// has a reference to it, which is no change while the parameter has that value.
func (planner Planner) Compute(ctx context.Context, stack runlog.StackRef, in diff.Input) (diff.Result, diag.Diagnostics) {
	result, diags := diff.Compute(in)
	recorded := in.Record
	for _, change := range result.Changes {
		was := workingstate.Entry(recorded, change.LogicalID)
		if was == nil {
			continue
		}
		properties, found := planner.unresolved(ctx, stack, was.Properties, result.Desired[change.LogicalID])
		if !found {
			continue
		}
		if in.Record == recorded {
			in.Record = workingstate.CopyRecord(recorded, stack)
		}
		same := *was
		same.Properties, in.Record.Resources[change.LogicalID] = properties, &same
	}
	if in.Record == recorded {
		return result, diags
	}
	return diff.Compute(in)
}

// evaluateOutputs is diff.EvaluateOutputs for such a record.
func (planner Planner) evaluateOutputs(ctx context.Context, stack runlog.StackRef, in diff.Input) diff.OutputSet {
	set := diff.EvaluateOutputs(in)
	if in.Record == nil {
		return set
	}
	outputs, found := planner.unresolved(ctx, stack, in.Record.Outputs, set.Values)
	if !found {
		return set
	}
	in.Record = workingstate.CopyRecord(in.Record, stack)
	in.Record.Outputs = outputs
	return diff.EvaluateOutputs(in)
}

// unresolved is what is recorded, with the wanted references wherever it has what they come to now.
func (planner Planner) unresolved(ctx context.Context, stack runlog.StackRef, recorded, wanted map[string]any) (_ map[string]any, found bool) {
	current := func(at secret.Path, ref intrinsic.DynamicReference) (string, bool) {
		old, _ := secret.At(recorded, at)
		if text, ok := old.(string); !ok || strings.Contains(text, ref.Text) {
			return "", false
		}
		// What can't be read, or is a SecureString, stays a change.
		value, err := planner.Facts.Account.SSMParameter(ctx, stack.Account, stack.Region, strings.TrimSuffix(ref.Name+":"+ref.Version, ":"))
		return value, err == nil
	}
	for _, at := range secrets.PlainReferencesWith(wanted, current) {
		if old, _ := secret.At(recorded, at.Path); old == at.Value {
			recorded, found = secret.ReplaceIn(recorded, at.Path, at.Text), true
		}
	}
	return recorded, found
}
