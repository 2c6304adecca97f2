package scheduler

import (
	"reflect"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
)

// handlerStackID returns the StackId for the handler of a custom resource. An existing resource keeps its ID, because handlers use it to
// recognize what they have created.
func (s *StackTurn) handlerStackID(planned plan.Operation, before *state.Resource) string {
	switch {
	case !provider.IsCustom(planned.Type):
		return ""
	case before != nil && provider.IsCustom(before.ResourceType):
		return customresource.StackID(before)
	}
	return s.File.Facts.Pseudo.StackID
}

// checkHandler refuses the change of a handler that the plan could not foresee.
func (s *StackTurn) checkHandler(planned plan.Operation, before *state.Resource, properties map[string]any) error {
	if s.Request.Options.AllowHandlerChange || customresource.HasMoved(before) || !customresource.HandlerChanges(before, planned.Type, properties) {
		return nil
	}
	return planner.RefuseHandlerChange(planned.LogicalID, before, planned.Type)
}

// customStillUsed reports whether a Delete would remove a custom resource that stays in the state, for example under a new logical ID.
// Many handlers return one physical ID for all their resources, so under another logical ID the properties must be equal too.
func (s *StackTurn) customStillUsed(planned plan.Operation, deleted *state.Resource) bool {
	if deleted == nil || !provider.IsCustom(deleted.ResourceType) {
		return false
	}
	for id, r := range s.working.Record.Resources {
		if r == deleted || r.PhysicalID != deleted.PhysicalID || !provider.IsCustom(r.ResourceType) || !s.stays(id, planned.Phase) {
			continue
		}
		equal := r.ResourceType == deleted.ResourceType && reflect.DeepEqual(r.Properties, deleted.Properties) && !secrets.HasMask(r.Properties)
		if id == planned.LogicalID || equal {
			return true
		}
	}
	return false
}
