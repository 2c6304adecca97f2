package command

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// stateIfDeployed returns the state of a stack or a nested stack whose account and region are known. It returns nil if the stack is not
// deployed.
func (b *backend) stateIfDeployed(ctx context.Context, ref addrs.StackRef) (*state.Record, error) {
	if b.plane.Capabilities().Reports == nil && b.selector.Scope.StateAccount == "" {
		// pull would list the whole state bucket for each stack.
		files, err := locate.StatesOf(b.plane).Find(ctx, ref)
		if err != nil {
			return nil, err
		}
		rec, _, err := files.Load(ctx)
		if state.IsNotFound(err) {
			return nil, nil
		}
		return rec, err
	}
	body, err := b.pull(ctx, locate.Scope{Account: ref.Account, Region: ref.Region, StateAccount: b.selector.Scope.StateAccount}, ref.Name)
	if err != nil {
		absent := func(d diag.Diagnostic) bool { return d.Code == codes.StackNotDeployed || d.Code == codes.StackNotFound }
		if slices.ContainsFunc(diag.From(err), absent) {
			return nil, nil
		}
		return nil, err
	}
	rec, err := state.Decode(body)
	if err != nil {
		return nil, diag.From(err).InStack(ref.Name)
	}
	return rec, nil
}

// reportUndeployed names the selected stacks that are not deployed. That is an error if none of the selected stacks is deployed.
func (b *backend) reportUndeployed(names []string, selected int) error {
	switch {
	case len(names) == selected:
		return diag.Diagnostics{{
			Severity: diag.Error, Code: codes.StackNotDeployed, Summary: "none of the selected stacks is deployed", Detail: locate.Abridged(names),
			Next: "`slipway state list` shows the stacks that have been deployed.",
		}}
	case len(names) > 0:
		b.Streams.Notice("Leaving out the stacks that are not deployed: %s.", locate.Abridged(names))
	}
	return nil
}
