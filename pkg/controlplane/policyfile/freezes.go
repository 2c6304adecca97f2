package policyfile

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

func freezeName(i int) string { return fmt.Sprintf("freeze %d", i+1) }

func hasEnded(f freeze.Freeze, now time.Time) bool {
	_, until := freeze.Period(f)
	return !now.Before(until)
}

// canFreeze reports whether each list of a freeze can match something.
func canFreeze(f freeze.Freeze) bool {
	return !slices.ContainsFunc(listsOfFreeze(f, ""), func(l patternList) bool {
		return len(l.patterns) > 0 && !slices.ContainsFunc(l.patterns, l.canMatch)
	})
}

// freezeWarnings warns if freeze i has ended, if it refuses nothing, or if one of its exceptions lets nobody change a frozen stack.
func freezeWarnings(p admission.Policy, i int, body []byte, t Target) diag.Diagnostics {
	f := p.Freezes[i]
	name := freezeName(i)
	if hasEnded(f, t.Now) {
		return diag.Diagnostics{warning("freeze_ended", name+" has ended", "it lasted until "+f.Until, `Remove it, or correct its "until".`)}
	}

	found := unmatchedByRules(p.Rules, f, name, t.Account)
	for _, caller := range f.Except {
		unmatched := unmatchedPrincipals(name, withoutInboxes([]string{caller}), t.Unstored)
		found = append(found, unmatched...)

		allows := func(r admission.Rule) bool { return mayBeFor(r, caller) && mayChangeFrozen(r, f, t.Account) }
		if len(unmatched) == 0 && canFreeze(f) && !slices.ContainsFunc(p.Rules, allows) {
			found = append(found, warning("exception_without_rule",
				name+" has an exception for "+writtenAs(body, caller)+", but no rule lets that caller change a frozen stack",
				"an exception lifts only the freeze, so the caller's requests are still refused",
				"Add the caller to a rule for these stacks, or remove the exception."))
		}
	}
	return found
}

// unmatchedByRules warns if a freeze, or one of its patterns, covers no stack that a rule allows to change. That is the sign of a typo in a
// well-formed pattern. patternProblems reports the malformed ones.
func unmatchedByRules(rules []admission.Rule, f freeze.Freeze, name, own string) (found diag.Diagnostics) {
	const code, why = "freeze_never_matches", "a stack is frozen only if its account, its region and its name all match"
	refusesSome := func(f freeze.Freeze) bool {
		return slices.ContainsFunc(rules, func(r admission.Rule) bool { return mayChangeFrozen(r, f, own) })
	}

	if !canFreeze(f) {
		return nil
	}
	if !refusesSome(f) {
		return diag.Diagnostics{warning(code, name+" covers no stack that a rule allows to change", why, `Correct its "accounts", "regions" or "stacks".`)}
	}

	// Each pattern is tried as the only one of its list.
	narrowed := f
	for _, l := range []struct {
		key      string
		patterns *[]string
	}{{byName.key, &narrowed.Stacks}, {byAccount.key, &narrowed.Accounts}, {byRegion.key, &narrowed.Regions}} {
		all := *l.patterns
		for _, pattern := range all {
			*l.patterns = []string{pattern}
			if canFreeze(narrowed) && !refusesSome(narrowed) {
				summary := fmt.Sprintf("%s has %q in %q, which covers no stack that a rule allows to change", name, pattern, l.key)
				found = append(found, warning(code, summary, why, "Correct the pattern, or remove it."))
			}
		}
		*l.patterns = all
	}
	return found
}

// mayBeFor reports whether a rule may apply to a caller of a freeze's exceptions. Before the ARNs of a file are resolved, an ARN may
// belong to any ID.
func mayBeFor(r admission.Rule, caller string) bool {
	if inbox, ok := strings.CutPrefix(caller, layout.InboxPrefix); ok {
		return overlap(r.Inboxes, []string{inbox})
	}

	return slices.ContainsFunc(r.Principals, func(principal string) bool {
		if isARN(principal) && isARN(caller) {
			return strings.EqualFold(nameInARN(principal), nameInARN(caller))
		}
		return isARN(principal) || isARN(caller) || overlap([]string{principal}, []string{caller})
	})
}

// nameInARN returns the name of the user or role in the ARN of a user, a role or a role's session.
func nameInARN(arn string) string {
	if strings.Contains(arn, ":assumed-role/") {
		arn = path.Dir(arn)
	}
	return path.Base(arn)
}

// mayChangeFrozen reports whether a rule allows changes to some stack that a freeze covers.
func mayChangeFrozen(r admission.Rule, f freeze.Freeze, own string) bool {
	selects := func(patterns, ofRule []string) bool { return len(patterns) == 0 || overlap(patterns, ofRule) }
	inRegion := len(r.Regions) == 0 || selects(collections.Map(f.Regions, partition.Region), r.Regions)
	return len(changingCommands(r)) > 0 && inRegion && selects(f.Stacks, r.Stacks) && selects(f.Accounts, accountsOf(r, own))
}
