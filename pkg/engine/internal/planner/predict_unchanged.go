package planner

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
)

// predictedChanges is what a prediction expects to change in one stack.
type predictedChanges struct {
	// resources has the changes by logical ID.
	resources map[string]diff.Change
	// keptOutputs has the outputs and exports that are known to keep their values.
	keptOutputs map[string]bool
	// wanted is Stack.wanted with the predicted values, and diags has the warnings of those values.
	wanted map[string]map[string]any
	diags  diag.Diagnostics
	// revisions also has the stand-ins that the stack gets from other stacks.
	revisions nextRevisions
}

func newPredictedChanges(result diff.Result, diags diag.Diagnostics, set diff.OutputSet, outputs map[string]predicted) predictedChanges {
	expected := predictedChanges{resources: map[string]diff.Change{}, keptOutputs: map[string]bool{}, wanted: wantedIn(result), diags: diags}
	for _, c := range result.Changes {
		expected.resources[c.LogicalID] = c
	}
	for name, output := range outputs {
		expected.keptOutputs[name] = output.value != nil
	}
	for _, c := range set.Changes {
		delete(expected.keptOutputs, c.Name)
	}
	return expected
}

// hideUnchanged takes out of the plan that is shown what only follows from values that are predicted to stay the same, such as the outputs
// of a nested stack in which something else changes. The operations stay. The run compares the real values, as it does for an export.
func (p *Stack) hideUnchanged(expected predictedChanges) {
	var shown []diff.Change
	hidden := map[string]bool{}
	for _, c := range p.View.Changes {
		if !p.followsOthers(c) {
			shown = append(shown, c)
			continue
		}
		predicted := expected.resources[c.LogicalID]
		c.Changes = withoutUnchanged(c.Changes, predicted.Changes)
		switch {
		case !c.Speculative || len(c.Changes) > 0 || c.Resend != nil || predicted.Resend != nil:
			shown = append(shown, c)
		case predicted.RecordOnly:
			hidden[c.LogicalID] = true
			predicted.Origin = c.Origin
			shown = append(shown, predicted)
		default:
			hidden[c.LogicalID] = true
			p.View.Unchanged++
		}
	}
	p.View.Changes = shown
	p.View.Broadened = slices.DeleteFunc(p.View.Broadened, func(b diff.Broadening) bool { return hidden[b.LogicalID] })
	p.View.Access = slices.DeleteFunc(p.View.Access, func(a diff.AccessChange) bool { return hidden[a.LogicalID] })
	p.View.Outputs = slices.DeleteFunc(slices.Clone(p.View.Outputs), func(c diff.OutputChange) bool { return c.Unknown && expected.keptOutputs[c.Name] })
}

// followsOthers reports whether a change is an update that a changed reference causes, at least in part. It is false if the planner has
// decided more about the resource than the comparison has.
func (p *Stack) followsOthers(c diff.Change) bool {
	awaited := c.Unfinished || unfinished.Of(workingstate.Entry(p.current, c.LogicalID)) != nil
	if c.Action != diff.ActionUpdate || awaited || c.Adopted || c.Imported != "" || c.TakesOver != "" || c.SharedWith != "" {
		return false
	}
	if !slices.ContainsFunc(c.Changes, func(pc diff.PropertyChange) bool { return pc.Cause != "" }) {
		return false
	}
	child := p.child(c.LogicalID)
	return child == nil || !child.mustRun
}

// withoutUnchanged returns the planned changes of properties, except those that another resource causes and the prediction lacks. It
// compares top-level properties, because the position of an item in a list may depend on its value.
func withoutUnchanged(planned, predicted []diff.PropertyChange) []diff.PropertyChange {
	changing := map[string]bool{}
	for _, pc := range predicted {
		changing[pc.Property()] = true
	}
	return slices.DeleteFunc(slices.Clone(planned), func(pc diff.PropertyChange) bool {
		follows := pc.Cause != "" || pc.FromSSM // A parameter's new value is sent only with another change.
		return follows && !changing[pc.Property()]
	})
}
