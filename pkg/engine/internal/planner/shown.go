package planner

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
)

// ViewsToStore returns what a plan run stores: the plans that users see, and the data against which a later run is checked.
func ViewsToStore(req request.Request, plans []*Stack) runstore.PlanViews {
	views := runstore.PlanViews{
		Bindings: map[string]plancheck.Binding{}, Deletions: map[string][]plancheck.Deletion{}, Outside: map[string]map[string]string{},
		Live: map[string]crossstack.Live{}, SSMValues: map[string]map[string]string{},
	}
	for i, root := range plans {
		views.LeftOut = append(views.LeftOut, root.leftOut...)
		views.Bindings[runstore.StackID(req.Stacks[i].StackRef)] = root.Binding
		maps.Copy(views.Live, root.Forecast.Live)
		for _, p := range append([]*Stack{root}, root.Children...) {
			views.Views = append(views.Views, p.shownView())
			if p.outside != nil {
				views.Outside[runstore.StackID(p.ref())] = p.outside
			}
			if values := p.shownSSM(); len(values) > 0 {
				views.SSMValues[runstore.StackID(p.ref())] = values
			}
			// A stack that could not be compared was shown as such, so its run is not limited to a list of deletions.
			if !p.isUndecided() {
				views.Deletions[runstore.StackID(p.ref())] = p.deletions()
			}
		}
	}
	return views
}

// deletions lists the existing resources that a plan deletes or may delete.
func (p *Stack) deletions() []plancheck.Deletion {
	list := []plancheck.Deletion{}
	for _, c := range p.View.Changes {
		c = worstCase(c)
		if c.Retain || c.Action != diff.ActionDelete && c.Action != diff.ActionReplace || slices.Contains(p.ownLeftovers, c.Leftover) {
			continue
		}
		list = append(list, plancheck.Deletion{LogicalID: c.LogicalID, PhysicalID: p.physicalID(c)})
	}
	return list
}

// leftByDeployment returns the physical IDs that the request's own deployment has left for deletion, and that no plan could have listed:
// the remnants of failed creates, and custom resources whose handler has returned another ID. The IDs of all runs of one deployment start
// with the same timestamp.
func leftByDeployment(pending []state.OldHalf, req request.Request) (ids []string) {
	began, _, _ := strings.Cut(req.RunID, "-")
	for _, old := range pending {
		unforeseen := old.Remnant || resourcetype.IsCustom(old.Resource.ResourceType)
		if unforeseen && strings.HasPrefix(old.RunID, began+"-") {
			ids = append(ids, old.Resource.PhysicalID)
		}
	}
	return ids
}

// checkShown checks a stack's own run against the plan that was shown for it. The run plans again, under the lock and with the values that
// other stacks have published since. It is refused if it starts from different state, or would delete or risk something that was not shown.
func (planner Planner) checkShown(ctx context.Context, req request.Request, p *Stack) (diag.Diagnostics, error) {
	s := req.Stacks[0]
	planRun := cmp.Or(req.PlanRun, req.ShownIn)
	if planRun == "" {
		return nil, nil
	}
	views, err := planner.Cache.Documents.Views(ctx, planner.Objects, planRun)
	if runstore.IsAbsent(err) {
		return notShown(req, s, "", "run "+planRun+" has no plan", "it ended without a plan, or it is not a plan run"), nil
	}
	if err != nil {
		return nil, err
	}
	if err := planner.markNewSwitches(ctx, req, p, views.Stack(s.StackRef).View); err != nil {
		return nil, err
	}
	return beyondShown(req, p, views), nil
}

// beyondShown words the first way in which a stack's plan goes beyond the one in views.
func beyondShown(req request.Request, p *Stack, views runstore.PlanViews) diag.Diagnostics {
	s := req.Stacks[0]
	approved := plancheck.Approval{Stacks: []plancheck.Stack{views.Stack(s.StackRef)}, Bound: req.PlanRun != "", Reviewed: isApproved(req, s)}
	approved.AnyRevert = true // The deployment has checked the reverts.
	approved.Deployment = views.Views
	now := plancheck.Stack{
		Ref: s.StackRef, View: p.View, Binding: &p.Binding, Deletions: p.deletions(),
		Outside: p.outside, AllOutside: p.file.Facts.OutsideDigest(), Dependent: len(s.DependsOn) > 0,
	}
	found := plancheck.Beyond(approved, []plancheck.Stack{now}, plancheck.Shown)
	if len(found) == 0 {
		return nil
	}
	switch d := found[0]; d.Kind {
	case plancheck.OtherOutsideValue:
		what := cmp.Or(d.Value, "an export, output or SSM parameter that it reads")
		refusal := notShown(req, s, "", "the plan of stack "+s.Name+" is stale", what+restore.HasChanged)
		refusal[0].Code = codes.OutsideValueChanged
		return refusal
	case plancheck.FurtherRisk:
		return riskNotShown(req, s, d)
	case plancheck.UnshownRisk:
		return p.reportUnshownRisk(req, s, d)
	case plancheck.FurtherImport:
		return notShown(req, s, d.LogicalID, "the run would import "+d.LogicalID+", and the plan that was shown does not", "its name was free or not yet known then")
	case plancheck.FurtherDeletion:
		return notShown(req, s, d.LogicalID, "the run would delete "+cmp.Or(d.PhysicalID, d.LogicalID)+", and the plan that was shown does not",
			"a value that the stack reads has changed since, or another run has left the resource")
	}
	return changedSince(req, s)
}

// checkStateIsExpected refuses a stack whose state has another ETag than its request expects, and a deferred cleanup that is outdated.
func (c *planning) checkStateIsExpected(ctx context.Context) (diag.Diagnostics, error) {
	if c.req.Cleanup && !c.at.nested {
		return c.checkCleanupIsCurrent(ctx)
	}

	s := c.stack
	if s.ExpectedState == nil || *s.ExpectedState == s.Unmoved(c.working.StateETag) {
		return nil, nil
	}
	return diag.Diagnostics{{Severity: diag.Error, Code: codes.UnexpectedState, Stack: s.Name, Summary: request.SummaryUnexpectedState}}, nil
}

// checkCleanupIsCurrent refuses a deferred cleanup unless the state is the one that the stack's first run has left. The stack is unlocked
// between the two runs, and the cleanup would apply its template over a newer one.
func (c *planning) checkCleanupIsCurrent(ctx context.Context) (diag.Diagnostics, error) {
	s := c.stack
	ws := c.working
	firstID := runstore.ChildRunID(c.req.SaltedRoot(), s.Name, s.StackRef)
	if ws.Generation != nil && !ws.Unmatched && ws.Generation.RunID == firstID {
		return nil, nil
	}

	// The first run may have had nothing to save.
	if first, err := c.Runs.Header(ctx, firstID); err != nil || first.StateETag == ws.StateETag {
		return nil, err
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: codes.UnexpectedState, Stack: s.Name, Summary: request.SummaryUnexpectedState,
		Detail: "this deploy had updated the stack before that, and was about to delete its old resources",
	}}.WithNext("Check with ",
		diag.Slipway("diff"), " that the stack has the version that you want. Its next deploy deletes any old resources that are left."), nil
}

// CheckBases refuses a deployment if the state, templates or parameters of its plans differ from those of the plan that was shown.
func (planner Planner) CheckBases(ctx context.Context, req request.Request, now runstore.PlanViews) (diag.Diagnostics, error) {
	if req.PlanRun == "" {
		return nil, nil
	}
	views, err := planner.Cache.Documents.Views(ctx, planner.Objects, req.PlanRun)
	if err != nil && !runstore.IsAbsent(err) {
		return nil, err
	}
	for _, s := range req.Stacks {
		if key := runstore.StackID(s.StackRef); views.Bindings[key] != now.Bindings[key] {
			return changedSince(req, s), nil
		}
	}
	return nil, nil
}

func changedSince(req request.Request, s request.Stack) diag.Diagnostics {
	return notShown(req, s, "", "stack "+s.Name+" has changed since its plan was shown",
		"another run has written its state, or the template or its parameters have changed")
}

// notShown refuses a run that would do something other than the plan that was shown.
func notShown(req request.Request, s request.Stack, logicalID, summary, detail string) diag.Diagnostics {
	next := "Run the command again and look at the new plan."
	if req.Options.WaitForLock > 0 && s.Approval == nil {
		next += " With --yes, a run that has waited for the lock plans again, whatever the run before it has done."
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: codes.StalePlan, Stack: s.Name, LogicalID: logicalID, Summary: summary, Detail: detail, Next: next,
	}}
}

// Operations returns the number of operations in the plan of the stack, and in that of each of its nested stacks.
func (p *Stack) Operations() []int {
	counts := []int{len(p.file.Plan.Operations)}
	for _, child := range p.Children {
		counts = append(counts, len(child.file.Plan.Operations))
	}
	return counts
}

// Size returns the total number of operations of the stack and its nested stacks.
func (p *Stack) Size() (total int) {
	for _, n := range p.Operations() {
		total += n
	}
	return total
}
