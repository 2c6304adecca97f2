package policyfile

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/tailscale/hujson"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// hasFreezes reports whether a policy file has the key "freezes". An earlier release rejects the key even if its list is empty or null.
func hasFreezes(body []byte) bool {
	root, err := input.Parse(body)
	return err == nil && len(find(&root, "freezes")) > 0
}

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

// standardTime returns a freeze's time in RFC 3339, which is the only form that release 0.10.0 reads. It returns other text unchanged.
func standardTime(text string) string {
	if _, err := time.Parse(time.RFC3339, text); err == nil {
		return text
	}

	parsed, err := freeze.ParseTime(text)
	if err != nil {
		return text
	}
	return parsed.Format(time.RFC3339Nano)
}

// standardizeTimes rewrites the times of a policy's freezes with standardTime.
func standardizeTimes(root *hujson.Value) {
	for _, v := range slices.Concat(find(root, "freezes", "*", "from"), find(root, "freezes", "*", "until")) {
		if written, _ := v.Value.(hujson.Literal); written.Kind() == '"' {
			v.Value = hujson.String(standardTime(written.String()))
		}
	}
}

// freezeWarnings warns if freeze i has ended, or if one of its exceptions lets nobody change a frozen stack.
func freezeWarnings(p admission.Policy, i int, body []byte, t Target) diag.Diagnostics {
	f := p.Freezes[i]
	name := freezeName(i)
	if hasEnded(f, t.Now) {
		return diag.Diagnostics{warning("freeze_ended", name+" has ended", "it lasted until "+f.Until, `Remove it, or correct its "until".`)}
	}

	var found diag.Diagnostics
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
