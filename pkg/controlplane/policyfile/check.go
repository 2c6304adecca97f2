// Package policyfile helps an administrator edit the admission policy, the file that says who may deploy which stacks through a control
// plane. It finds errors and likely mistakes, replaces the ARNs of principals with their IDs, and compares two versions of the file. The
// control plane does not use this package: package admission reads and applies the policy.
package policyfile

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/plan/planpolicy"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// Target is the control plane that a policy is for. A field that is not known is empty.
type Target struct {
	Account string
	// Strict makes Check report two mistakes as errors: a duplicate JSON key, and a freeze or a rule with an approval that can match
	// nothing. This is optional because a control plane still accepts both in a policy that it has already stored.
	Strict bool
	// Unstored is true for a file that `slipway policy put` has not stored yet. It may have ARNs that Resolve replaces.
	Unstored bool
	// Now is the time at which Check warns of the freezes that have ended. If it is zero, none has.
	Now time.Time
}

// Check parses a policy. It returns an error for each problem that would make the control plane refuse every deploy, and a warning for
// each likely mistake.
func Check(body []byte, t Target) (admission.Policy, diag.Diagnostics) {
	p, err := admission.ParsePolicy(body)
	if err != nil {
		return p, diag.Diagnostics{{Severity: diag.Error, Code: "invalid_admission_policy", Summary: "the admission policy can't be used", Detail: err.Error()}}
	}

	ifStrict := diag.Warning
	if t.Strict {
		ifStrict = diag.Error
	}

	found := patternProblems(p, t.Now, ifStrict)
	if err := input.DuplicateField(body); err != nil {
		d := warning("duplicate_key", "the admission policy has a duplicate key", err.Error()+", so the first value may be lost",
			"Merge the two values into one.")
		d.Severity = ifStrict
		found = append(found, d)
	}

	for _, plan := range p.Plans {
		found = append(found, diag.From(planpolicy.Check(plan))...)
	}
	for i := range p.Rules {
		found = slices.Concat(found, principalWarnings(p, i, t.Unstored), bypassWarnings(p, i, t.Account))
	}
	for i := range p.Freezes {
		found = append(found, freezeWarnings(p, i, body, t)...)
	}
	return p, found
}

// RuleName returns a label for a rule. The label has the rule's position, starting at 1, and the rule's name if there is one.
func RuleName(p admission.Policy, i int) string {
	if name := p.Rules[i].Name; name != "" {
		return fmt.Sprintf("rule %d (%s)", i+1, name)
	}
	return fmt.Sprintf("rule %d", i+1)
}

func warning(code, summary, detail string, next ...any) diag.Diagnostic {
	return diag.Diagnostic{Severity: diag.Warning, Code: code, Summary: summary, Detail: detail}.WithNext(next...)
}

// principalWarnings warns about principals and approvers in a rule that are written in a form that won't match the intended caller.
func principalWarnings(p admission.Policy, i int, unstored bool) (found diag.Diagnostics) {
	rule := p.Rules[i]
	name := RuleName(p, i)
	var approvers []string
	if rule.Approval != nil {
		approvers = rule.Approval.By
	}
	found = unmatchedPrincipals(name, slices.Concat(rule.Principals, approvers, withoutInboxes(rule.AcceptAssetsFrom)), unstored)
	for _, approver := range approvers {
		if _, session, ok := strings.Cut(approver, ":"); ok && session != "*" && !isARN(approver) && !rule.Approval.TrustSessionNames {
			found = append(found, warning("approver_unverified", name+" names the approver "+approver+" by a session name",
				"any user of the role can usually choose that name, and all sessions of one role count as one principal",
				`Name a role that only approvers can assume. If its users can't choose their session names, as with IAM Identity Center, set "trustSessionNames".`))
		}
	}
	return found
}

// withoutInboxes returns the principals in a list of callers.
func withoutInboxes(callers []string) []string {
	return slices.DeleteFunc(slices.Clone(callers), func(who string) bool { return strings.HasPrefix(who, layout.InboxPrefix) })
}

// unmatchedPrincipals warns about the principals that can match no caller. name is the label of the rule or freeze that lists them.
func unmatchedPrincipals(name string, principals []string, unstored bool) (found diag.Diagnostics) {
	for _, principal := range principals {
		switch {
		case isARN(principal) && unstored:
		case isARN(principal):
			found = append(found, warning("principal_never_matches", name+" names "+principal+" by its ARN",
				"the control plane knows principals only by their IDs, so an ARN matches no caller",
				"Store the file with ", diag.Slipway("policy put", "FILE"), ", which replaces ARNs with IDs."))
		case isName(principal):
			found = append(found, warning("principal_never_matches", name+" names "+principal+", which is not the ID of a principal",
				"callers have IDs such as AIDA… or AROA…:SESSION, so it matches none",
				"Write the ARN of the user or role, and store the file with ", diag.Slipway("policy put", "FILE"), ". For a session name, write ROLE_ID:",
				principal, "."))
		case isRoleID(principal):
			found = append(found, warning("principal_never_matches", name+" names the role "+principal+" without a session",
				"a role's callers have IDs such as "+principal+":SESSION, so it matches none",
				"Write "+principal+":* for all sessions of the role."))
		}
	}
	return found
}
