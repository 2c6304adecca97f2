package scheduler

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// guards returns what a provider must check at the write, because the plan has not seen a secret's value or a live policy. in has its
// properties, and before is the entry that it starts from, or nil.
func (s *StackTurn) guards(in runstore.OperationInput, before *state.Resource) (guards provider.Guards) {
	op := in.Operation
	if op.Action == plan.ActionUpdate && before != nil && resourcetype.Of(op.Type).HasIndexesAndTTL {
		both := []any{before.Properties, in.Properties}
		guards.Indexes = in.Secrets != nil || plan.MaskedPath(before.Properties) != "" || secret.HasReference(both)
		guards.ShownRebuilds = s.File.RebuiltIndexes[op.LogicalID]
	}

	// A rollback and a replacement overwrite the stack's own policy.
	mayArrive := op.Action == plan.ActionCreate || op.Action == plan.ActionUpdate
	if mayArrive && !op.Role().Undo && slot.Occupies(op.Type) {
		guards.Targets = !s.createsTargets(op) && !s.holdsSlots(in)
	}
	return guards
}

// createsTargets reports whether the run creates each resource on which an operation puts a setting. No read is needed then.
func (s *StackTurn) createsTargets(op plan.Operation) bool {
	isExisting := func(target any) bool {
		expression, _ := target.(map[string]any)
		created := false
		if expression["Ref"] != nil || expression["Fn::GetAtt"] != nil {
			template.WalkReferences(expression, "", func(ref template.Reference) {
				planned := s.byID[ref.Target]
				created = planned.Action == plan.ActionCreate || (planned.Action == plan.ActionReplace && !planned.Speculative)
				created = created && !provider.IsCustom(planned.Type) && !resourcetype.IsStack(planned.Type)
			})
		}
		return !created
	}

	for name, value := range s.tmpl.Resources[op.LogicalID].Properties {
		targets, isList := value.([]any)
		if !isList {
			targets = []any{value}
		}
		if slot.Identifies(op.Type, name) && name != "PolicyName" && slices.ContainsFunc(targets, isExisting) {
			return false
		}
	}
	return true
}

// holdsSlots reports whether the stack has the slots of an operation's resource already.
func (s *StackTurn) holdsSlots(in runstore.OperationInput) bool {
	wanted := &state.Resource{ResourceType: in.Operation.Type, Properties: in.Properties}
	isHidden := in.Secrets != nil || secret.HasReference(in.Properties)
	return !isHidden && planner.SlotStillHeld(s.Header.Stack.Region, s.working.Record, wanted, func(string) bool { return true })
}
