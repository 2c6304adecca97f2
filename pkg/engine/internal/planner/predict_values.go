package planner

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// showPredicted makes the plan that is shown agree with the prediction. All outputs of a nested stack are unknown to the plan of its parent
// as soon as anything in it changes. The updates that read them are judged by the predicted values instead.
func (d *deployment) showPredicted(p *Stack, expected predictedChanges) {
	followers := map[string]bool{}
	for i, c := range p.View.Changes {
		if !p.followsOthers(c) {
			continue
		}
		unchanged := c.Speculative && len(expected.resources[c.LogicalID].Changes) == 0
		if unchanged || p.takePredictedValues(&p.View.Changes[i], expected) {
			followers[c.LogicalID] = true
		}
	}
	p.hideUnchanged(expected)
	p.showPredictedResends(expected)
	if len(followers) == 0 {
		return
	}

	p.judgeAccessAgain(followers)
	d.replaceWarnings(p, followers, expected.diags)
}

// judgeAccessAgain computes the IAM and security group changes of some resources. The plan may no longer list a postponed delete, so the
// access of the other resources is not judged again.
func (p *Stack) judgeAccessAgain(ids map[string]bool) {
	desired := p.allJudged()
	broadened := diff.Broadened(p.View.Changes, p.current, desired)
	p.View.Broadened = slices.Concat(
		slices.DeleteFunc(p.View.Broadened, func(b diff.Broadening) bool { return ids[b.LogicalID] }),
		slices.DeleteFunc(broadened, func(b diff.Broadening) bool { return !ids[b.LogicalID] }),
	)

	access := diff.AccessChanges(p.View.Changes, p.current, desired, p.file.Dependencies, p.origins.label)
	p.View.Access = slices.Concat(
		slices.DeleteFunc(p.View.Access, func(a diff.AccessChange) bool { return ids[a.LogicalID] }),
		slices.DeleteFunc(access, func(a diff.AccessChange) bool { return !ids[a.LogicalID] }),
	)
	diff.MarkBroadening(p.View.Changes, p.current, desired)
}

// takePredictedValues gives an update the predicted values of the properties that the prediction knows better. It reports whether there
// are any.
func (p *Stack) takePredictedValues(c *diff.Change, expected predictedChanges) bool {
	predicted := expected.resources[c.LogicalID]
	if predicted.Action != diff.ActionUpdate {
		return false
	}

	known := map[string]any{}
	for name, value := range expected.wanted[c.LogicalID] {
		if len(intrinsic.HasUnknown(value)) < len(intrinsic.HasUnknown(p.wanted[c.LogicalID][name])) {
			known[name] = value
		}
	}
	if len(known) == 0 {
		return false
	}

	p.wanted[c.LogicalID] = collections.Merge(p.wanted[c.LogicalID], known)
	if !predicted.Speculative {
		c.Revise(diff.PredictedToChange)
	}
	c.Changes = slices.Concat(
		slices.DeleteFunc(slices.Clone(c.Changes), func(pc diff.PropertyChange) bool { return known[pc.Property()] != nil }),
		slices.DeleteFunc(slices.Clone(predicted.Changes), func(pc diff.PropertyChange) bool { return known[pc.Property()] == nil }),
	)
	slices.SortStableFunc(c.Changes, func(a, b diff.PropertyChange) int { return strings.Compare(a.Property(), b.Property()) })
	return true
}

// replaceWarnings replaces the warnings of the side effects of some updates with those of the prediction.
func (d *deployment) replaceWarnings(p *Stack, ids map[string]bool, predicted diag.Diagnostics) {
	concerns := func(w diag.Diagnostic) bool { return w.Code == codes.UpdateSideEffect && ids[w.LogicalID] }
	s := d.req.Stacks[slices.IndexFunc(d.req.Stacks, func(s request.Stack) bool { return familyID(s.StackRef) == familyID(p.ref()) })]

	// A stack of the same name in another region may have an equal warning, which stays.
	for _, w := range inAccount(s, slices.Clone(p.diags)) {
		if i := slices.IndexFunc(d.diags, w.Equal); i >= 0 && concerns(w) {
			d.diags = slices.Delete(d.diags, i, i+1)
		}
	}
	predicted = slices.DeleteFunc(slices.Clone(predicted), func(w diag.Diagnostic) bool { return !concerns(w) })
	d.diags = append(d.diags, inAccount(s, p.origins.locate(predicted).InStack(p.View.Stack))...)
}

// withoutPredicted drops the warnings of a stack's own run about the updates that wait for the outputs of a nested stack. That run assumes
// the worse case, and the plan of the deployment has warned of the predicted values.
func (p *Stack) withoutPredicted(diags diag.Diagnostics) diag.Diagnostics {
	waits := map[string]bool{}
	for _, c := range p.View.Changes {
		for _, pc := range c.Changes {
			if cause := p.declared[pc.Cause]; cause != nil && resourcetype.IsStack(cause.Type) {
				waits[c.LogicalID] = true
			}
		}
	}
	return slices.DeleteFunc(diags, func(w diag.Diagnostic) bool { return w.Code == codes.UpdateSideEffect && waits[w.LogicalID] })
}
