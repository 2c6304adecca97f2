package policyfile

import (
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// patternList is the list "stacks", "accounts" or "regions" of one rule or freeze.
type patternList struct {
	selector
	patterns []string
	// owner is the label of the rule or freeze.
	owner string
	// ifUnmatched says what goes wrong if the list matches nothing. It is set for the guards, which are freezes and rules with an approval.
	// Any other rule only allows less.
	ifUnmatched string
}

func (l patternList) isGuard() bool { return l.ifUnmatched != "" }

func listsOfRule(p admission.Policy, i int) []patternList {
	r := p.Rules[i]
	effect := ""
	if r.Approval != nil {
		effect = "its approval never applies"
	}

	name := RuleName(p, i)
	return []patternList{{byName, r.Stacks, name, effect}, {byAccount, r.Accounts, name, effect}, {byRegion, r.Regions, name, effect}}
}

func listsOfFreeze(f freeze.Freeze, name string) []patternList {
	const effect = "it freezes nothing"
	regions := collections.Map(f.Regions, partition.Region)
	return []patternList{{byName, f.Stacks, name, effect}, {byAccount, f.Accounts, name, effect}, {byRegion, regions, name, effect}}
}

// patternLists returns the lists of all rules, and of the freezes that have not ended.
func patternLists(p admission.Policy, now time.Time) (lists []patternList) {
	for i := range p.Rules {
		lists = append(lists, listsOfRule(p, i)...)
	}
	for i, f := range p.Freezes {
		if !hasEnded(f, now) {
			lists = append(lists, listsOfFreeze(f, freezeName(i))...)
		}
	}
	return lists
}

// PatternWarnings warns of each pattern that no stack name, account or region can match. Check includes these warnings.
func PatternWarnings(p admission.Policy, now time.Time) diag.Diagnostics {
	return patternProblems(p, now, diag.Warning)
}

// patternProblems is like PatternWarnings, but reports a guard that can match nothing with the given severity.
func patternProblems(p admission.Policy, now time.Time, ofGuard diag.Severity) (found diag.Diagnostics) {
	for i, r := range p.Rules {
		if r.Approval != nil && len(r.Stacks) == 0 {
			found = append(found, diag.Diagnostic{
				Severity: ofGuard, Code: "list_never_matches", Summary: RuleName(p, i) + ` has no "stacks", so its approval never applies`,
				Detail: "a rule applies only to the stacks that it lists", Next: `List the stacks, or write "stacks": ["*"] for all.`,
			})
		}
	}

	for _, l := range patternLists(p, now) {
		malformed := slices.DeleteFunc(slices.Clone(l.patterns), l.canMatch)
		for _, pattern := range malformed {
			d := warning("pattern_never_matches", fmt.Sprintf("%s has %q in %q, which can match no %s", l.owner, pattern, l.key, l.noun),
				l.whyMalformed(pattern), "Correct the pattern.")
			if meant := l.meant(pattern); meant != "" {
				d.Next = "Did you mean " + meant + "?"
			}
			if l.isGuard() && len(malformed) == len(l.patterns) {
				d.Severity = ofGuard
				d.Code = "list_never_matches"
				d.Summary += ", so " + l.ifUnmatched
			}
			found = append(found, d)
		}
	}
	return found
}
