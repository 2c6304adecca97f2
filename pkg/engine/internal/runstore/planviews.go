package runstore

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
)

// PlanViews is the view.json of a plan run. It has the plans that are shown to people, and the inputs of each.
type PlanViews struct {
	Views    []plan.StackView             `json:"views"`
	Bindings map[string]plancheck.Binding `json:"bindings"` // by StackID
	// Warnings are those of the planning. Release 0.5.0 did not store them.
	Warnings diag.Diagnostics `json:"warnings,omitempty"`
	// Deletions lists everything that each stack may delete, including nested stacks, by StackID. Release 0.2.0 did not store it.
	Deletions map[string][]plancheck.Deletion `json:"deletions,omitempty"`
	// Outside has the digests of the values that each stack has read from outside, by StackID. Only a plan for an approval has them.
	Outside map[string]map[string]string `json:"outside,omitempty"`
	// SSMValues has the values of the plain SSM parameters that the updates send, by StackID and dynamic reference.
	SSMValues map[string]map[string]string `json:"ssmValues,omitempty"`
	// SecurityGroups is where release 0.11.0 has stored plan.StackView.SecurityGroups, by StackID.
	SecurityGroups map[string]map[string]string `json:"securityGroups,omitempty"`
	// LeftOut are the stacks of the request that stay with CloudFormation.
	LeftOut []addrs.StackRef `json:"leftOut,omitempty"`
	// Live has crossstack.Forecast.Live of all stacks, for a deployment that does not read the values again.
	Live map[string]crossstack.Live `json:"live,omitempty"`
}

// Stack returns what is stored about the plan of one stack.
func (v PlanViews) Stack(ref addrs.StackRef) plancheck.Stack {
	id := StackID(ref)
	s := plancheck.Stack{Ref: ref, Deletions: v.Deletions[id], Outside: v.Outside[id]}
	if binding, stored := v.Bindings[id]; stored {
		s.Binding = &binding
	}
	if i := slices.IndexFunc(v.Views, func(view plan.StackView) bool { return plan.StackOf(view) == ref }); i >= 0 {
		s.View = v.Views[i]
	}
	return s
}
