package policyfile

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// maxNamedOwners limits how many rules and freezes a warning names.
const maxNamedOwners = 3

// Undeployed warns of each pattern of a freeze or of a rule with an approval that matches no deployed stack. It also warns of a freeze
// whose lists each match a deployed stack, but never the same one. It calls list only if the policy has such patterns.
func Undeployed(p admission.Policy, now time.Time, list func() ([]addrs.StackRef, error)) diag.Diagnostics {
	patterns := guardPatterns(p, now)
	if len(patterns) == 0 {
		return nil
	}

	deployed, err := list()
	if err != nil {
		return diag.Diagnostics{warning("patterns_unchecked", "the patterns of freezes and approvals were not compared with the deployed stacks",
			err.Error(), "Repeat the command with s3:ListBucket and s3:GetObject on the state bucket.")}
	}

	var found diag.Diagnostics
	var warned []string
	for _, g := range patterns {
		values := collections.SortUnique(collections.Map(deployed, g.value))
		if matchesSome(g.pattern, values) {
			continue
		}

		next := "Correct the pattern, unless it is for stacks that you will deploy later."
		if meant := closestPattern(g.pattern, g.candidates(p, deployed)); meant != "" {
			next = fmt.Sprintf("Did you mean %q?", meant)
		}
		found = append(found, warning("pattern_matches_no_stack", fmt.Sprintf("%q in %q matches no deployed stack", g.pattern, g.key),
			"the pattern is in "+texts.FirstFew(g.owners, maxNamedOwners), next))
		warned = append(warned, g.owners...)
	}

	for i, f := range p.Freezes {
		name := freezeName(i)
		explained := slices.Contains(warned, name) || !canFreeze(f)
		covered := func(s addrs.StackRef) bool { return freeze.Covers(f, s) }
		if !explained && !hasEnded(f, now) && len(deployed) > 0 && !slices.ContainsFunc(deployed, covered) {
			found = append(found, warning("pattern_matches_no_stack", name+" matches no deployed stack",
				"a stack is frozen only if its account, its region and its name all match", `Correct its "accounts", "regions" or "stacks".`))
		}
	}
	return found
}

// guardPattern is a pattern, and the labels of the freezes and the rules with an approval that have it.
type guardPattern struct {
	selector
	pattern string
	owners  []string
}

// candidates returns the values that the pattern may have meant. The name of a stack in another account is not among them.
func (g guardPattern) candidates(p admission.Policy, deployed []addrs.StackRef) []string {
	if g.key == byName.key {
		deployed = slices.DeleteFunc(slices.Clone(deployed), func(s addrs.StackRef) bool { return !g.concerns(p, s.Account) })
	}
	return collections.SortUnique(collections.Map(deployed, g.value))
}

// concerns reports whether a rule or a freeze with the pattern may apply in an account.
func (g guardPattern) concerns(p admission.Policy, account string) bool {
	applies := func(stacks, accounts []string) bool {
		return slices.Contains(stacks, g.pattern) && (len(accounts) == 0 || texts.MatchesAny(accounts, account))
	}
	return slices.ContainsFunc(p.Rules, func(r admission.Rule) bool { return applies(r.Stacks, r.Accounts) }) ||
		slices.ContainsFunc(p.Freezes, func(f freeze.Freeze) bool { return applies(f.Stacks, f.Accounts) })
}

// guardPatterns returns each pattern of the guards once. It leaves out "*", which has no typo, and the patterns that Check reports.
func guardPatterns(p admission.Policy, now time.Time) (all []guardPattern) {
	for _, l := range patternLists(p, now) {
		for _, pattern := range l.patterns {
			if !l.isGuard() || pattern == "*" || !l.canMatch(pattern) {
				continue
			}

			i := slices.IndexFunc(all, func(g guardPattern) bool { return g.key == l.key && g.pattern == pattern })
			if i < 0 {
				i = len(all)
				all = append(all, guardPattern{selector: l.selector, pattern: pattern})
			}
			all[i].owners = append(all[i].owners, l.owner)
		}
	}
	return all
}

func matchesSome(pattern string, values []string) bool {
	return slices.ContainsFunc(values, func(value string) bool { return texts.MatchesAny([]string{pattern}, value) })
}

// closestPattern returns a pattern that resembles the given one and matches one of the values, or "". It corrects the case of letters,
// and completes the name of a Stage. It does not correct an account ID or the number of a region, because similar ones are unrelated.
func closestPattern(pattern string, values []string) string {
	for _, suffix := range []string{"", "-*"} {
		for _, value := range values {
			if candidate := inCaseOf(value, pattern) + suffix; texts.MatchesAny([]string{candidate}, value) {
				return candidate
			}
		}
	}

	sameDigits := func(value string) bool {
		return slices.Equal(digits().FindAllString(value, -1), digits().FindAllString(pattern, -1))
	}
	return template.Closest(pattern, slices.DeleteFunc(slices.Clone(values), func(value string) bool { return !sameDigits(value) }))
}

var (
	digits      = lazy.Regexp(`[0-9]+`)
	literalPart = lazy.Regexp(`[-A-Za-z0-9]+`)
)

// inCaseOf returns the pattern with the upper and lower case that its literal parts have in value.
func inCaseOf(value, pattern string) string {
	return literalPart().ReplaceAllStringFunc(pattern, func(part string) string {
		for i := 0; i+len(part) <= len(value); i++ {
			if found := value[i : i+len(part)]; strings.EqualFold(found, part) {
				return found
			}
		}
		return part
	})
}
