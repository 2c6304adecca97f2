package plancheck

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

// Releases differ in which updates they expect to replace a resource.
func TestASavedPlanMustHaveAnnouncedAPossibleReplacement(t *testing.T) {
	plain := diff.Change{LogicalID: "Box", Type: "AWS::EC2::Instance", Action: diff.ActionUpdate}
	conditional := plain
	conditional.MayReplace = true
	replacement := plain
	replacement.Action = diff.ActionReplace
	deletesFirst := replacement
	deletesFirst.DeleteFirst = true
	mayDeleteFirst := conditional
	mayDeleteFirst.DeleteFirst = true
	reader := diff.Change{LogicalID: "Reader", Type: "AWS::SNS::Topic", Action: diff.ActionUpdate, Speculative: true}
	stacks := func(changes []diff.Change) []Stack {
		return Stacks([]plan.StackView{{Stack: "Web", Outline: &plan.Outline{}, Changes: changes}})
	}

	for name, c := range map[string]struct {
		saved, now []diff.Change
		refused    bool
	}{
		"both plans announce it":                   {[]diff.Change{conditional, reader}, []diff.Change{conditional, reader}, false},
		"only the new plan announces it":           {[]diff.Change{plain}, []diff.Change{conditional}, true},
		"the new plan knows that it is not needed": {[]diff.Change{conditional, reader}, []diff.Change{plain}, false},
		"the new plan knows that an update does":   {[]diff.Change{replacement, reader}, []diff.Change{plain}, false},
		"both plans delete first":                  {[]diff.Change{deletesFirst}, []diff.Change{deletesFirst}, false},
		"only the new plan deletes first":          {[]diff.Change{replacement}, []diff.Change{deletesFirst}, true},
		"only the new plan may delete first":       {[]diff.Change{conditional}, []diff.Change{mayDeleteFirst}, true},
		"only the saved plan deletes first":        {[]diff.Change{deletesFirst}, []diff.Change{replacement}, false},
		"only the new plan replaces the resource":  {[]diff.Change{plain}, []diff.Change{replacement}, true},
	} {
		if found := Beyond(Approval{Stacks: stacks(c.saved)}, stacks(c.now), Saved); (len(found) > 0) != c.refused {
			t.Errorf("%s: the differences are %v", name, found)
		}
	}
}
