package planner

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A stack's own run plans again. It may then find a loss that the plan of its deployment lacks: the stack could not be compared, a value
// from outside has changed, or another run has changed the state while this one waited for the lock.

// judgesLosses reports whether a stack's own run looks for losses. It does not if it reuses the plan that its deployment has judged. The run
// that destroys a nested stack may be part of a rollback, so its parent looks for it.
func (c *planning) judgesLosses() bool {
	pruned := c.at.command == runlog.CommandDestroy && c.stack.Part.Pruned && !c.at.nested
	return (c.at.command == runlog.CommandDeploy || pruned) && c.plan != c.known
}

// findOwnLosses gathers the evidence that the plan of a stack's own run lacks, and marks its switches and its losses.
func (c *planning) findOwnLosses(ctx context.Context) error {
	search, err := c.searchesSwitches(ctx)
	if search {
		err = c.markSwitches(ctx, newReferences(c.req.Stacks, []*Stack{c.plan}))
	}
	if err != nil || !c.judgesLosses() {
		return err
	}

	markSucceeded([]*Stack{c.plan})
	if c.wasUncompared() {
		c.markForeignLosses(ctx)
	}
	if c.req.Options.ForceStatefulRecreation {
		c.markOwnLosses()
		return nil
	}

	if c.plan.removedNested, err = c.planRemovedNested(ctx, c.req, c.stack, c.plan); err != nil {
		return err
	}
	c.markOwnLosses()

	removesParameter := func(l plan.Loss) bool { return !l.Allowed && resourcetype.Of(l.Type).ValueInTemplate }
	if slices.ContainsFunc(c.plan.View.Losses, removesParameter) {
		c.exemptParameters(ctx)
		c.markOwnLosses()
	}
	return nil
}

// wasUncompared reports whether the plan of the deployment lacks the stack's changes. It has no plan of a stack within an uncompared one.
func (c *planning) wasUncompared() bool {
	return slices.ContainsFunc(c.req.Uncompared, func(name string) bool {
		return c.stack.Name == name || strings.HasPrefix(c.stack.Name, state.NestedStackName(name, ""))
	})
}

// markForeignLosses marks what a handler's first request or a preview deletes in a resource that the stack may not have. The run does not
// know what other stacks of the deployment have just created, so it takes such a resource to have data.
func (c *planning) markForeignLosses(ctx context.Context) {
	alone := c.newDeployment(c.req)
	alone.at = c.at
	alone.plans = []*Stack{c.plan}

	markHandlerTargets(alone.plans)
	alone.findOutsideUses(ctx)
}

// searchesSwitches reports whether a stack's own run has to search for all of its switches. If it is held to a plan that has the stack's
// changes, checkShown searches only if there are new values. A deferred cleanup changes no value.
func (c *planning) searchesSwitches(ctx context.Context) (bool, error) {
	planRun := cmp.Or(c.req.PlanRun, c.req.ShownIn)
	switch {
	case c.at.command != runlog.CommandDeploy || c.plan.hasLiveValues:
		return false, nil
	case asksIfStateful(c.stack) || len(c.req.Options.Policies) > 0:
		return true, nil
	case !c.judgesLosses() || c.req.Cleanup || c.req.Options.ForceStatefulRecreation:
		return false, nil
	case planRun == "":
		return true, nil
	}

	views, err := c.Cache.Documents.Views(ctx, c.Objects, planRun)
	if err != nil && !runstore.IsAbsent(err) {
		return false, err
	}
	shown := views.Stack(c.stack.StackRef).View
	return shown.Stack == "" || planrisk.Undecided(shown) != "", nil
}

// planRemovedNested returns the plans of the nested stacks that a plan removes, and of those within them. The removal of a nested stack
// that can't be planned stays a loss in itself.
func (planner Planner) planRemovedNested(ctx context.Context, req request.Request, s request.Stack, p *Stack) (plans []*Stack, _ error) {
	for _, change := range slices.Clone(p.View.Changes) {
		if !removesNested(change) {
			continue
		}
		n := nestedStack{logicalID: change.LogicalID, gone: true, retained: change.Retain}
		child := nestedRequest(s, n)
		gone, _, err := planner.planGone(ctx, req, child, n, nil)
		if err != nil {
			return nil, err
		}
		if gone == nil {
			continue
		}

		gone.parent = p
		inner, err := planner.planRemovedNested(ctx, req, child, gone)
		if err != nil {
			return nil, err
		}
		p.plannedGone = append(p.plannedGone, change.LogicalID)
		plans = slices.Concat(plans, []*Stack{gone}, inner)
	}
	return plans, nil
}

func (c *planning) markOwnLosses() {
	finder := lossFinder{req: c.req, plans: append([]*Stack{c.plan}, c.plan.removedNested...)}
	for _, p := range finder.plans {
		finder.mark(p)
		p.View.Losses = slices.DeleteFunc(p.View.Losses, func(l plan.Loss) bool { return slices.Contains(p.plannedGone, l.LogicalID) })
		p.markAllowed(c.req)
	}
}

// checkOwnLosses refuses a stack's own run that has a loss without consent. If an approver has seen the plan of this very run, checkApproved
// has held the run to that.
func (c *planning) checkOwnLosses(ctx context.Context) (diag.Diagnostics, error) {
	if !c.judgesLosses() {
		return nil, nil
	}
	c.markOwnLosses() // The comparison with the plan that was shown may have found switches.

	family := viewsOf(append([]*Stack{c.plan}, c.plan.removedNested...))
	losses, approvedIn, err := c.withoutStoredConsent(ctx, c.req, planrisk.Unconsented(family))
	if err != nil || approvedIn == c.req.RunID {
		return nil, err
	}
	return planrisk.Refusal(losses), nil
}

// possibleLosses returns File.PossibleLosses for the plan of a stack's own run, which has passed checkOwnLosses.
func (c *planning) possibleLosses(ctx context.Context) ([]plan.Loss, error) {
	losses, _, err := c.withoutStoredConsent(ctx, c.req, planrisk.Possible([]plan.StackView{c.plan.View}))
	return collections.Map(losses, func(l planrisk.StackLoss) plan.Loss { return l.Loss }), err
}

// consentedDeletes returns File.ConsentedDeletes for the plan of a stack's own run, which has passed checkOwnLosses.
func (p *Stack) consentedDeletes(req request.Request) (deletes []state.ConsentedDelete) {
	consents := slices.Clone(req.Accepted)
	for _, loss := range p.View.Losses {
		if !slices.ContainsFunc(p.file.PossibleLosses, func(l plan.Loss) bool { return l.LogicalID == loss.LogicalID }) {
			consents = append(consents, plan.Consent{Stack: p.ref(), LogicalID: loss.LogicalID, PhysicalID: loss.PhysicalID})
		}
	}
	if len(consents) == 0 {
		return nil
	}

	for _, c := range slices.Concat(p.View.Changes, p.awaitingReaders) {
		id := p.physicalID(c)
		if mayDelete(c) && slices.Contains(consents, plan.Consent{Stack: p.ref(), LogicalID: c.LogicalID, PhysicalID: id}) {
			removed := c.Action == diff.ActionDelete && c.Leftover == ""
			deletes = append(deletes, state.ConsentedDelete{LogicalID: c.LogicalID, PhysicalID: id, Removed: removed})
		}
	}
	return deletes
}
