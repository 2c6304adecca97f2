package runstore

import (
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// ChangeType is cdkd's word for an action: a replacement is an UPDATE to it.
func ChangeType(a plan.Action) string {
	switch a {
	case plan.ActionCreate:
		return state.ChangeCreate
	case plan.ActionDelete, plan.ActionForget:
		return state.ChangeDelete
	}
	return state.ChangeUpdate
}
