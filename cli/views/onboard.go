package views

import (
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/admission"
	"github.com/slipway-cdk/slipway/pkg/doctor/finding"
)

// OnboardDocument is what onboard prints with --json.
type OnboardDocument struct {
	Account string `json:"account"`
	// DryRun says that the actions were not carried out.
	DryRun    bool              `json:"dryRun"`
	Resources []OnboardResource `json:"resources"`
	// RoleARN is the ARN of the execution role.
	RoleARN string `json:"roleArn,omitempty"`
	// Rule is the rule to add to the control plane's admission policy. It is absent if the role trusts no control plane, and in
	// a dry run that would change the role.
	Rule *admission.Rule `json:"rule,omitempty"`
	// ExecutionRole says what the role's policies and its permissions boundary lack.
	ExecutionRole []finding.Check `json:"executionRole,omitempty"`
}

// OnboardResource is what onboard does with one resource.
type OnboardResource struct {
	// Action is create, update, delete or keep.
	Action string `json:"action"`
	// Type is role, bucket or repository.
	Type   string `json:"type"`
	Name   string `json:"name"`
	Region string `json:"region,omitempty"`
	// Details say what is set, or why the resource is kept.
	Details []string `json:"details,omitempty"`
}

// OnboardPlan shows what onboard is going to do. It goes to standard error, so that standard output has only the rule.
func (s *Streams) OnboardPlan(d OnboardDocument) {
	s.Notice("Account %s", d.Account)
	for _, r := range d.Resources {
		s.Notice("  %-6s %s %s", r.Action, r.Type, r.Name)
		for _, detail := range r.Details {
			s.Err.say(Clean(fmt.Sprintf("%9s%s", "", detail)), 2)
		}
	}
}
