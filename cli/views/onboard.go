package views

import (
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
)

// OnboardDocument is what onboard prints with --json.
type OnboardDocument struct {
	Account string `json:"account"`
	// DryRun says that the actions were not carried out.
	DryRun    bool              `json:"dryRun"`
	Resources []OnboardResource `json:"resources"`
	// RoleARN is the ARN of the execution role.
	RoleARN string `json:"roleArn,omitempty"`
	// Rule is the rule to add to the control plane's admission policy, so that deploys can use the execution role. It is absent if the
	// role's trust policy names no control plane. It is also absent in a dry run that would change the role.
	Rule *admission.Rule `json:"rule,omitempty"`
	// ExecutionRole lists the permissions that are missing from the role's policies or its permissions boundary.
	ExecutionRole []finding.Check `json:"executionRole,omitempty"`
}

// OnboardResource describes the action that the onboard command takes on one resource.
type OnboardResource struct {
	// Action is create, update, delete or keep.
	Action string `json:"action"`
	// Type is role, bucket or repository.
	Type   string `json:"type"`
	Name   string `json:"name"`
	Region string `json:"region,omitempty"`
	// Details list the settings that are applied, or explain why the resource is kept.
	Details []string `json:"details,omitempty"`
}

// OnboardPlan prints the onboard command's planned actions. It writes to standard error, so that standard output contains only the
// admission rule.
func (s *Streams) OnboardPlan(d OnboardDocument) {
	s.Notice("Account %s", d.Account)
	for _, r := range d.Resources {
		s.Notice("  %-6s %s %s", r.Action, r.Type, r.Name)
		for _, detail := range r.Details {
			s.Err.printWrapped(Clean(fmt.Sprintf("%9s%s", "", detail)), 2)
		}
	}
}
