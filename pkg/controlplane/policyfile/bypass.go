package policyfile

import (
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// bypassWarnings warns if an earlier rule without an approval allows some of the requests for which rule i requires one.
func bypassWarnings(p admission.Policy, i int, own string) (found diag.Diagnostics) {
	strict := p.Rules[i]
	for j, lax := range p.Rules[:i] {
		if strict.Approval != nil && lax.Approval == nil && (lax.Previews == nil) == (strict.Previews == nil) && rulesOverlap(strict, lax, own) {
			other := RuleName(p, j)
			found = append(found, warning("approval_bypassed", other+" shadows the approval of "+RuleName(p, i),
				"the first rule that allows a request decides, so a request that both rules allow needs no approval",
				"Narrow or remove "+other+", unless it is an intended exception."))
		}
	}
	return found
}

// rulesOverlap reports whether both rules allow some request that changes a stack.
func rulesOverlap(a, b admission.Rule, own string) bool {
	return (overlap(a.Principals, b.Principals) || overlap(a.Inboxes, b.Inboxes)) && overlap(a.Stacks, b.Stacks) &&
		(len(a.Regions) == 0 || len(b.Regions) == 0 || overlap(a.Regions, b.Regions)) &&
		overlap(changingCommands(a), changingCommands(b)) &&
		(len(a.Accounts)+len(b.Accounts) == 0 || overlap(accountsOf(a, own), accountsOf(b, own)))
}

// changingCommands returns the commands that a rule allows and that change a stack or its state. Only such commands can need an approval.
func changingCommands(r admission.Rule) []string {
	all := admission.Open().Rules[0].Commands
	return slices.DeleteFunc(all, func(command string) bool { return !Changes(command) || !r.Lists(runlog.Command(command)) })
}

// Changes reports whether a command changes a stack or its state. Other commands never wait for an approval.
func Changes(command string) bool {
	return tasks.Changes(runlog.Command(command))
}

// accountsOf returns patterns for the accounts that an admission rule lets callers deploy to. A rule that lists no accounts allows only the
// control plane's account, which is the parameter "own". If that account is not known, own is "", and the accounts in the rule's role ARNs
// are used instead.
func accountsOf(r admission.Rule, own string) []string {
	accounts := r.Accounts
	if len(accounts) == 0 && own != "" {
		accounts = []string{own}
	}
	if len(r.Roles) == 0 && len(accounts) == 0 {
		return []string{"*"}
	}
	if len(r.Roles) == 0 {
		return accounts
	}
	var withRole []string
	for _, role := range r.Roles {
		if account := accountOf(role.ARN); len(accounts) == 0 || overlap(accounts, []string{account}) {
			withRole = append(withRole, account)
		}
	}
	return withRole
}

// accountOf returns the account ID in a role ARN. ParsePolicy has already validated the ARN.
func accountOf(role string) string {
	parsed, _ := arn.Parse(role)
	return parsed.AccountID
}

// overlap reports whether any string matches both a pattern in a and a pattern in b.
func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(x string) bool {
		return slices.ContainsFunc(b, func(y string) bool { return patternsOverlap(symbols(x), symbols(y)) })
	})
}

// symbols simplifies a glob pattern for patternsOverlap. Each character class and each escaped character becomes "?", so "a[bc]*" becomes
// "a?*".
func symbols(pattern string) []rune {
	var out []rune
	for rest := []rune(pattern); len(rest) > 0; rest = rest[1:] {
		symbol := rest[0]
		switch {
		case symbol == '[':
			symbol, rest = '?', rest[max(slices.Index(rest, ']'), 0):]
		case symbol == '\\' && len(rest) > 1:
			symbol = '?'
			rest = rest[1:]
		}
		out = append(out, symbol)
	}
	return out
}

func patternsOverlap(a, b []rune) bool {
	// below[j] is true if some string matches both patterns a[i+1:] and b[j:]. row[j] is the same for a[i:] and b[j:].
	below := make([]bool, len(b)+1)
	row := make([]bool, len(b)+1)
	for i := len(a); i >= 0; i-- {
		for j := len(b); j >= 0; j-- {
			inA := i < len(a)
			inB := j < len(b)
			switch {
			case inA && a[i] == '*', inB && b[j] == '*':
				row[j] = inA && below[j] || inB && row[j+1]
			case inA && inB:
				row[j] = (a[i] == b[j] || a[i] == '?' || b[j] == '?') && below[j+1]
			default:
				row[j] = !inA && !inB
			}
		}
		below, row = row, below
	}
	return below[0]
}
