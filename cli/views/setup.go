package views

import (
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
)

// SetupDocument is what setup prints with --json.
type SetupDocument struct {
	// Applied is true if the plan was carried out. It is false for a dry run, and if there was nothing to change.
	Applied bool `json:"applied"`
	// Create has what is created in the control account besides the resources of Plan, such as a new control plane with its roles.
	Create []string `json:"create"`
	// Plan has the stacks of the control account that can be compared already: the control plane's, and those of the callers' roles.
	Plan []plan.StackView `json:"plan"`
	// Accounts has the steps for each execution role, with the storage and the read-only role of its account.
	Accounts []OnboardDocument `json:"accounts"`
	// Rules has the rules of the admission policy that change.
	Rules    []RuleChange     `json:"rules"`
	Warnings diag.Diagnostics `json:"warnings,omitempty"`
	// Checks are the results of doctor. A dry run has none.
	Checks []finding.Check `json:"checks,omitempty"`
}

// RuleChange is a change of a rule of the admission policy.
type RuleChange struct {
	// Action is add, update or remove.
	Action string `json:"action"`
	Name   string `json:"name"`
	// Details has the old and the new value of each key that an update changes. It has no external ID.
	Details []string `json:"details,omitempty"`
}

// Changes reports whether the plan changes anything.
func (d SetupDocument) Changes() bool {
	changesAccount := func(a OnboardDocument) bool { return len(a.changed()) > 0 }
	return len(d.Create)+len(d.Rules) > 0 || plancheck.Count(d.Plan).Any() || slices.ContainsFunc(d.Accounts, changesAccount)
}

func (d OnboardDocument) changed() []OnboardResource {
	return slices.DeleteFunc(slices.Clone(d.Resources), func(r OnboardResource) bool { return r.Action == "keep" })
}

// SetupPlan prints the changes of setup. control is the account of the control plane.
func (s *Streams) SetupPlan(to Stream, d SetupDocument, control string) {
	step := func(action, subject string, details []string) {
		to.printWrapped(Clean(fmt.Sprintf("  %-6s %s", action, subject)), 2)
		for _, detail := range details {
			to.printWrapped(Clean(fmt.Sprintf("%9s%s", "", detail)), 2)
		}
	}

	if len(d.Create) > 0 {
		to.printWrapped("Account "+control, 0)
	}
	for _, subject := range d.Create {
		step("create", subject, nil)
	}
	if changed := plancheck.Differences(d.Plan); plancheck.Count(changed).Any() {
		s.Plan(to, changed, Summary)
	}

	heading := ""
	for _, a := range d.Accounts {
		for _, r := range a.changed() {
			if heading != a.Account {
				heading = a.Account
				to.printWrapped("Account "+heading, 0)
			}
			step(r.Action, r.Type+" "+r.Name, r.Details)
		}
	}

	if len(d.Rules) > 0 {
		to.printWrapped("Admission policy", 0)
	}
	for _, r := range d.Rules {
		step(r.Action, r.Name, r.Details)
	}
}
