package planner

import (
	"cmp"
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/assettrust"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// A control plane judges who has published a stack's assets twice. The deployment does so before any change. The stack's own run does so
// after the assets have been published, because another caller's upload may have come first. Package assettrust has the terms.

// checkPublishers judges the assets of a deployment, and marks the disputed ones in its request. A deployment that only publishes has no plans.
func (d *deployment) checkPublishers(ctx context.Context) (diags diag.Diagnostics, _ error) {
	if d.Publishers == nil {
		return nil, nil
	}
	cases := make([]assettrust.Case, len(d.req.Stacks))
	for i, s := range d.req.Stacks {
		cases[i] = assettrust.Case{Stack: s, InUse: d.assetsInUse(ctx, s), MovedFrom: d.assetsMovedIn(ctx, s)}
		if i < len(d.plans) {
			cases[i].Plans = collections.Map(withNested(d.plans[i:i+1]), func(p *Stack) plan.StackView { return p.View })
		}
	}
	verdicts, err := d.Publishers.JudgeAssets(ctx, d.req, assettrust.BeforePublishing, cases)
	if err != nil {
		return nil, err
	}
	var disputed []string
	for i, v := range verdicts {
		diags = append(diags, inAccount(d.req.Stacks[i], v.Diagnostics)...)
		disputed = append(disputed, v.Disputed...)
	}
	ids := collections.Set(disputed)
	d.req.Assets = slices.Clone(d.req.Assets)
	for i, a := range d.req.Assets {
		d.req.Assets[i].Disputed = ids[a.ID]
	}
	return diags, nil
}

// checkPublishersAgain is checkPublishers for a stack's own run. A run without operations leaves out the assets that the stack already
// uses, and a deferred cleanup begins to use none.
func (c *planning) checkPublishersAgain(ctx context.Context) (diag.Diagnostics, error) {
	if c.Publishers == nil || c.req.Cleanup {
		return nil, nil
	}
	if c.plan == nil { // The stack has errors, which end its run.
		return nil, nil
	}

	own := assettrust.Case{Stack: c.stack, Plans: []plan.StackView{c.plan.View}, InUse: c.assetsInUse(ctx, c.stack)}
	own.MovedFrom = c.assetsMovedIn(ctx, c.stack)
	if c.plan.Idle() {
		own.Stack.AssetUses = nil
		for _, use := range c.stack.AssetUses {
			used, err := own.InUse(cmp.Or(use.At.Key, use.At.Tag))
			if err != nil {
				return nil, err
			}
			if !used {
				own.Stack.AssetUses = append(own.Stack.AssetUses, use)
			}
		}
	}
	verdicts, err := c.Publishers.JudgeAssets(ctx, c.req, assettrust.BeforeUse, []assettrust.Case{own})
	if err != nil {
		return nil, err
	}
	return verdicts[0].Diagnostics, nil
}

// assetsInUse returns assettrust.Case.InUse for a stack. It reads the sidecar on the first call.
func (planner Planner) assetsInUse(ctx context.Context, s request.Stack) func(name string) (bool, error) {
	listed := lazy.Shared(func() (map[string]bool, error) {
		sidecar, _, err := planner.States.Of(s.State()).LoadSidecar(ctx)
		if state.IsNotFound(err) {
			return nil, nil
		}
		if err != nil || sidecar.Assets == nil {
			return nil, err
		}
		var names []string
		for _, lists := range []map[string][]string{sidecar.Assets.Resources, sidecar.Assets.Previous} {
			for _, list := range lists {
				names = append(names, list...)
			}
		}
		return collections.Set(names), nil
	})
	return func(name string) (bool, error) {
		names, err := listed()
		return names[name] || s.Restore.Reverts(), err
	}
}

// assetsMovedIn returns assettrust.Case.MovedFrom for a stack. It reads the sidecar on the first call.
func (planner Planner) assetsMovedIn(ctx context.Context, s request.Stack) func(name string) (*addrs.StackRef, error) {
	sidecarOnce := lazy.Shared(func() (*state.Sidecar, error) {
		sidecar, _, err := planner.States.Of(s.State()).LoadSidecar(ctx)
		if state.IsNotFound(err) {
			return &state.Sidecar{}, nil
		}
		return sidecar, err
	})
	return func(name string) (*addrs.StackRef, error) {
		sidecar, err := sidecarOnce()
		if err != nil {
			return nil, err
		}
		if source, moved := workingstate.MovedAssets(sidecar.Next)[name]; moved {
			return &source, nil
		}
		return nil, nil
	}
}
