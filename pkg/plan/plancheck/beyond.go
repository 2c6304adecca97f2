package plancheck

import (
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// Stack is the plan of one stack, with the fingerprints of its inputs. Each rule reads only the fields that its approvals store.
type Stack struct {
	Ref  addrs.StackRef
	View plan.StackView
	// Binding is nil in the approved plan of a nested stack, whose inputs follow from those of its parent.
	Binding *Binding
	// Deletions is nil in an approved plan that does not limit them: the stack could not be compared, or release 0.2.0 stored the plan.
	Deletions []Deletion
	// Outside has a digest of each value that the plan has read from outside its stack. It is nil if release 0.3.0 stored the plan.
	Outside map[string]string
	// AllOutside is the one digest of all those values, as in plan.Basis. Dependent is true if an earlier stack of the deployment may have
	// changed one of them. Only the current plan has these two fields.
	AllOutside string
	Dependent  bool
	// Content is a rollout's digest of the stack's state, and of the template and the parameters that it was deployed with.
	Content string
}

// Binding records the inputs of a plan that was shown. A run that is bound to the plan is refused if its inputs differ.
type Binding struct {
	StateETag   string `json:"stateEtag"`
	TemplateKey string `json:"templateKey"`
	// Parameters is a digest of the parameters' values.
	Parameters string `json:"parameters,omitempty"`
	// Journal is the ETag of the rollback journal that a rollback replays.
	Journal string `json:"journal,omitempty"`
	// Macros is a digest of the input of the template's macros, and Expanded is the object key of their output.
	Macros   string `json:"macros,omitempty"`
	Expanded string `json:"expanded,omitempty"`
}

// Deletion is an existing resource that a plan deletes or may delete.
type Deletion struct {
	LogicalID  string `json:"logicalId"`
	PhysicalID string `json:"physicalId,omitempty"`
}

// Stacks returns the stacks of plans that have no fingerprints beside their views.
func Stacks(views []plan.StackView) []Stack {
	stacks := make([]Stack, len(views))
	for i, v := range views {
		stacks[i] = Stack{Ref: plan.StackOf(v), View: v}
	}
	return stacks
}

// Approval is an approved plan, and the terms on which a run got it.
type Approval struct {
	Stacks []Stack
	// Bound is true if the run has to start from the plan's inputs. A run is not bound if it may wait for another run and plan again.
	Bound bool
	// Reviewed is true under an admission rule's approval and in a rollout, where hours may pass between the plan and the run.
	Reviewed bool
	// AnyRevert is true if the approval covers the revert of any drift, as the option of a rollout's step does.
	AnyRevert bool
	// AnyRisk is true if nobody has reviewed the plan, so that an UnshownRisk does not go beyond it.
	AnyRisk bool
	// Deployment has all plans of a deployment that has begun since they were shown.
	Deployment []plan.StackView
	// OwnStates has the ETags of the state that the command's interrupted runs have saved.
	OwnStates map[addrs.StackRef][]string
}

// Kind is a way in which a plan goes beyond the approved one.
type Kind int

const (
	// AddedStack is a stack that the approved plan lacks, and DroppedStack is one that only the approved plan has.
	AddedStack Kind = iota + 1
	DroppedStack
	// OtherInputs means that the state, the template or the parameters differ, where the fingerprint does not tell which.
	OtherInputs
	OtherState
	OtherTemplate
	OtherParameters
	// OtherOutsideValue is a value from outside the stack, such as an export or an SSM parameter.
	OtherOutsideValue
	// OtherAction is a resource whose action is not the approved one, even if it does less.
	OtherAction
	// FurtherChange, FurtherImport and FurtherDeletion are changes of a resource that the approved plan does not cover.
	FurtherChange
	FurtherImport
	FurtherDeletion
	// FurtherRisk is a risk that only the live values show, or the revert of drift, which the approved plan lacks.
	FurtherRisk
	// UnshownRisk is a risk to data or wider access that the values of the plan prove, and that the approved plan lacks.
	UnshownRisk
)

// WhyRiskIsNew explains a FurtherRisk.
const WhyRiskIsNew = "a resource was changed outside Slipway since the plan was shown, and the deploy would overwrite that"

// Difference is one way in which the plan of a stack goes beyond the approved one.
type Difference struct {
	Kind  Kind
	Stack addrs.StackRef
	// LogicalID is set if the difference concerns one resource. PhysicalID is set for a FurtherDeletion, if it is known.
	LogicalID, PhysicalID string
	// Value names the OtherOutsideValue, if the fingerprint tells which it is.
	Value string
	// Risk describes an UnshownRisk. It follows the resource's name in a sentence.
	Risk string
	// Approved and Now are the two actions of an OtherAction.
	Approved, Now diff.Action
}

// Beyond returns how the current plans go beyond an approval, or nil if the approval covers them. The differences are in the order of the
// stacks, and for each stack in the order of the rule's checks. A check reports only the first difference that it finds in a stack.
// Dropped stacks come last.
func Beyond(approved Approval, now []Stack, rule Rule) []Difference {
	r := rules[rule]
	unmatched := make(map[addrs.StackRef]Stack, len(approved.Stacks))
	for _, s := range approved.Stacks {
		unmatched[s.Ref] = s
	}
	var found []Difference
	for _, s := range now {
		was, shown := unmatched[s.Ref]
		if r.sameStacks {
			delete(unmatched, s.Ref)
			// Without an outline, the stack has no plan.Basis that could show it to be the approved one.
			if !shown || s.View.Outline == nil {
				found = append(found, Difference{Kind: AddedStack, Stack: s.Ref})
				continue
			}
		}
		for _, check := range r.checks {
			if d := check(pair{Approval: approved, was: was, now: s, shown: shown}); d != nil {
				d.Stack = s.Ref
				found = append(found, *d)
			}
		}
	}
	for _, s := range approved.Stacks {
		if _, dropped := unmatched[s.Ref]; dropped && r.sameStacks {
			found = append(found, Difference{Kind: DroppedStack, Stack: s.Ref})
		}
	}
	return found
}
