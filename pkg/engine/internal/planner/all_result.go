package planner

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Deployment is the plan of a whole deployment.
type Deployment struct {
	// Request has the stacks in their final order, and only the assets that have to be published.
	Request request.Request
	// Plans has the plan of each stack of Request. After errors, it has those that could be made.
	Plans       []*Stack
	Diagnostics diag.Diagnostics
	// Order has the stacks that run, each with the stacks that it waits for. Cleanups has the readers that a deferred cleanup waits for, by
	// the ID of its stack. A plan run has neither, and nor does a deployment with errors.
	Order    []request.Stack
	Cleanups map[string][]string
	// Turns has the groups of stacks that write one setting, and so must run one after another. It is set together with Order.
	Turns [][]addrs.StackRef
	// Drift is what --on-drift has found, or nil.
	Drift *DriftFound

	// accepted is request.Planned.Accepted for the runs of all stacks.
	accepted []plan.Consent
	// created is request.Planned.Created for the runs that need it.
	created []plan.NewStore
	// writers is request.Planned.Writers for the runs of all stacks.
	writers map[string][]string
	// keptKeys is request.Planned.KeptKeys for the runs of all stacks.
	keptKeys map[string]string
}

// DemandsApproval reports whether an admission rule may ask for the approval of a request.
func DemandsApproval(req request.Request) bool {
	demands := func(s request.Stack) bool { return s.Approval != nil }
	return slices.ContainsFunc(req.Stacks, demands) || slices.ContainsFunc(req.Moves.Sources, demands)
}

// finish judges the assets, the losses and the readers of the final stacks, and orders their runs. asked is the request before the planning.
func (d *deployment) finish(ctx context.Context, asked request.Request) (*Deployment, error) {
	if !d.diags.HasErrors() {
		d.markLosses()
		if err := d.judge(ctx, ofAssets, ofLosses); err != nil {
			return nil, err
		}
	}
	if d.leaving != nil && !d.leaving.impossible && len(d.plans) > 0 {
		d.plans[0].leftOut = d.leaving.stacks
	}
	result := &Deployment{Request: asked, Plans: d.plans, Drift: d.drift.found(), keptKeys: d.req.KeptKeys}
	result.Request.Stacks = d.req.Stacks
	result.Request.Assets = d.req.Assets
	valid := !d.diags.HasErrors()
	isPlanRun := asked.Command == runlog.CommandPlan

	var both errgroup.Group // In a destroy, both functions read the state of every stack in the bucket.
	if valid && !isPlanRun && !asked.Options.AssetsOnly {
		result.Request.Slots = d.req.Slots
		result.accepted = acceptedIn(d.plans)
		result.created = slices.Concat(d.req.CreatedBefore, planrisk.CreatedBefore(viewsOf(withNested(d.plans))))
		both.Go(func() error { return d.orderRuns(ctx, result) })
	}
	if valid || isPlanRun {
		both.Go(func() error { return d.judge(ctx, ofDestroyed) })
	}
	err := both.Wait()
	if valid && isPlanRun && !asked.Options.AssetsOnly {
		markUnchanged(ctx, &result.Request, d.plans)
	}
	result.Diagnostics = d.diags
	return result, err
}

// orderRuns decides what each stack waits for, and which assets a deploy publishes.
func (d *deployment) orderRuns(ctx context.Context, result *Deployment) (err error) {
	result.Turns, result.writers = d.turns(ctx)
	others := OtherAccounts(d.req, d.plans)
	if d.at.command != runlog.CommandDeploy {
		result.Order, err = d.Exports.ReadersFirst(ctx, d.req.Stacks, others)
		return err
	}
	result.Request.Assets = assetsToPublish(ctx, d.req, d.plans)
	stacks, err := d.orderPruned(ctx, d.req.Stacks, others)
	if err != nil {
		return err
	}
	result.Order, result.Cleanups = resolver.OrderByExports(stacks, exchanges(d.plans))
	if d.req.Options.Group.PruneLater {
		result.Order = withoutPrunes(result.Order, result.Cleanups)
	}
	return nil
}

// Occupants returns for each stack of Order the account whose stack uses its state key, or "".
func (d *Deployment) Occupants() (accounts []string) {
	for _, p := range d.Plans[:len(d.Order)] {
		accounts = append(accounts, p.Occupant)
	}
	return accounts
}

// OwnRequest returns the request for the run of the stack at an index of Order. unchanged is true if the deployment may end that run itself.
func (d *Deployment) OwnRequest(i int, runID, root string) (own request.Request, unchanged bool) {
	s := d.Order[i]
	p := d.Plans[i]
	isDeploy := d.Request.Command == runlog.CommandDeploy

	unchanged = isDeploy && p.Idle() && s.Displaces == ""
	s.Unchanged = unchanged && d.Request.Options.Group == (stackgroup.Spec{}) // The index of groups is changed only under the stack's lock.
	s.Part.App = p.App

	own = d.Request.ForStack(runID, root, s)
	own.Forecast = p.Forecast
	own.KeptKeys = d.keptKeys
	own.Writers = d.writers
	own.Waits = p.slots.waits
	if isDeploy {
		own.Again = nestedStacksToRun(d.Plans[i : i+1])
		own.Accepted = d.accepted
		own.Uncompared = uncomparedIn(d.Plans[i : i+1])
		if slices.ContainsFunc(viewsOf(withNested(d.Plans[i:i+1])), planrisk.MayHideSwitch) {
			own.Created = d.created
		}
	}
	_, own.DeferCleanup = d.Cleanups[s.ID()]
	return own, unchanged
}
