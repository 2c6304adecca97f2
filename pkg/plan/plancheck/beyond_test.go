package plancheck

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// Each row is one change between the two plans. Its columns are the rules, so the table shows where they differ.
func TestWhatEachRuleRefuses(t *testing.T) {
	type refusals = map[Rule][]Kind
	web := addrs.StackRef{Name: "Web"}
	stack := func() Stack {
		return Stack{
			Ref: web, Binding: &Binding{StateETag: "1"}, Deletions: []Deletion{{"Old", "old"}}, Outside: map[string]string{"export": "a"}, Content: "1",
			View: plan.StackView{Stack: "Web", StateETag: "1", Outline: &plan.Outline{}, Changes: []diff.Change{
				{LogicalID: "Queue", Action: diff.ActionUpdate}, {LogicalID: "Old", Action: diff.ActionDelete},
			}},
		}
	}
	write := func(s *Stack) {
		s.Binding.StateETag = "2"
		s.View.StateETag = "2"
		s.View.Outline.Basis.Record = "2"
	}
	replace := func(s *Stack) {
		s.View.Changes[0].Action = diff.ActionReplace
		s.Deletions = append(s.Deletions, Deletion{"Queue", "queue"})
	}
	for name, c := range map[string]struct {
		change func(*Approval, *Stack)
		want   refusals
	}{
		"nothing has changed": {func(*Approval, *Stack) {}, nil},
		"somebody has changed the state": {
			func(_ *Approval, s *Stack) { write(s); s.Content = "2" },
			refusals{Shown: {OtherInputs}, Saved: {OtherState}, Resumed: {OtherState}, Rollout: {OtherInputs}},
		},
		"the state was saved again with the same content": {
			func(_ *Approval, s *Stack) { write(s) },
			refusals{Shown: {OtherInputs}, Saved: {OtherState}, Resumed: {OtherState}},
		},
		"the interrupted run has saved the state": {
			func(a *Approval, s *Stack) { write(s); a.OwnStates = map[addrs.StackRef][]string{web: {"2"}} },
			refusals{Shown: {OtherInputs}, Saved: {OtherState}},
		},
		"the state has changed for a run that is not bound": {
			func(a *Approval, s *Stack) { write(s); a.Bound = false },
			refusals{Saved: {OtherState}},
		},
		"the template has changed": {
			func(_ *Approval, s *Stack) { s.Binding.TemplateKey = "2"; s.View.Outline.Basis.Template = "2" },
			refusals{Shown: {OtherInputs}, Saved: {OtherTemplate}},
		},
		"a parameter has changed": {
			func(_ *Approval, s *Stack) { s.Binding.Parameters = "2"; s.View.Outline.Basis.Parameters = "2" },
			refusals{Shown: {OtherInputs}, Saved: {OtherParameters}},
		},
		"an export has changed": {
			func(_ *Approval, s *Stack) { s.Outside["export"] = "b"; s.View.Outline.Basis.Outside = "b" },
			refusals{Shown: {OtherOutsideValue}, Saved: {OtherOutsideValue}},
		},
		"an export has changed, and nobody else has reviewed the plan": {
			func(a *Approval, s *Stack) { s.Outside["export"] = "b"; a.Reviewed = false },
			nil,
		},
		"a value has changed since a plan of release 0.3.0": {
			func(a *Approval, s *Stack) { a.Stacks[0].Outside = nil; s.AllOutside = "b" },
			refusals{Shown: {OtherOutsideValue}},
		},
		"an earlier stack may have changed that value": {
			func(a *Approval, s *Stack) { a.Stacks[0].Outside = nil; s.AllOutside = "b"; s.Dependent = true },
			nil,
		},
		"the plan does less": {
			func(_ *Approval, s *Stack) { s.View.Changes = s.View.Changes[:1]; s.Deletions = nil },
			refusals{Saved: {OtherAction}},
		},
		"another resource is updated": {
			func(_ *Approval, s *Stack) { s.View.Changes[0].LogicalID = "Topic" },
			refusals{Saved: {OtherAction}, Resumed: {FurtherChange}},
		},
		"an update has become a replacement": {
			func(_ *Approval, s *Stack) { replace(s) },
			refusals{Shown: {FurtherDeletion}, Saved: {OtherAction}, Resumed: {FurtherChange}},
		},
		"the approved plan could not compare the stack": {
			func(a *Approval, s *Stack) {
				replace(s)
				a.Stacks[0].View.Undecided = "why"
				a.Stacks[0].Deletions = nil
			},
			refusals{Saved: {OtherAction}},
		},
		"a resource is imported": {
			func(_ *Approval, s *Stack) { s.View.Changes[0].Imported = "queue" },
			refusals{Shown: {FurtherImport}},
		},
		"a nested stack has another name": {
			func(_ *Approval, s *Stack) {
				s.Ref.Name = "Web~Child"
				s.View.Nested = &plan.NestedView{}
				s.Content = ""
			},
			refusals{Saved: {AddedStack, DroppedStack}},
		},
	} {
		approved := Approval{Stacks: []Stack{stack()}, Bound: true, Reviewed: true}
		now := stack()
		c.change(&approved, &now)
		for rule := range Rule(len(rules)) {
			var got []Kind
			for _, d := range Beyond(approved, []Stack{now}, rule) {
				got = append(got, d.Kind)
			}
			if !slices.Equal(got, c.want[rule]) {
				t.Errorf("%s: rule %d finds the kinds %v, want %v", name, rule, got, c.want[rule])
			}
		}
	}
}

func TestOnlyTheRestOfAnApprovedChangeIsCovered(t *testing.T) {
	update := func(to string) diff.Change {
		return diff.Change{Action: diff.ActionUpdate, Changes: []diff.PropertyChange{{Path: "Value", New: to}}}
	}
	replace := diff.Change{Action: diff.ActionReplace}
	remove := diff.Change{Action: diff.ActionDelete}
	for name, c := range map[string]struct {
		approved, now diff.Change
		want          bool
	}{
		"the same update":                   {update("a"), update("a"), true},
		"an update to another value":        {update("a"), update("b"), false},
		"a replacement for an update":       {update("a"), replace, false},
		"the old resource of a replacement": {replace, diff.Change{Action: diff.ActionDelete, Leftover: "old"}, true},
		"the create after a delete":         {replace, diff.Change{Action: diff.ActionCreate}, true},
		"a delete for a replacement":        {replace, remove, false},
		"a delete of what was to be kept":   {diff.Change{Action: diff.ActionDelete, Retain: true}, remove, false},
	} {
		if got := covers(c.approved, c.now); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
