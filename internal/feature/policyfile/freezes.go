package policyfile

import (
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/internal/core/freeze"
	"github.com/slipway-cdk/slipway/internal/model/partition"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/admission"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/input"
)

// hasFreezes reports whether a policy file has the key "freezes". An earlier release rejects the key even if its list is empty or null.
func hasFreezes(body []byte) bool {
	root, err := input.Parse(body)
	return err == nil && len(find(&root, "freezes")) > 0
}

// freezeWarnings warns if freeze i will refuse nothing, which a typo can cause, or if one of its exceptions matches no caller.
func freezeWarnings(p admission.Policy, i int, t Target) diag.Diagnostics {
	f := p.Freezes[i]
	name := fmt.Sprintf("freeze %d", i+1)
	if _, until := freeze.Period(f); !t.Now.Before(until) {
		return diag.Diagnostics{warning("freeze_ended", name+" has ended", "it lasted until "+f.Until, `Remove it, or correct its "until".`)}
	}

	found := unmatchedPrincipals(name, withoutInboxes(f.Except), t.Unstored)
	if !slices.ContainsFunc(p.Rules, func(r admission.Rule) bool { return mayFreeze(f, r, t.Account) }) {
		found = append(found, warning("freeze_never_matches", name+" covers no stack that a rule allows to change",
			"a stack is frozen only if its account, its region and its name all match", `Correct its "accounts", "regions" or "stacks".`))
	}
	return found
}

// mayFreeze reports whether a freeze covers some stack that a rule allows to change.
func mayFreeze(f freeze.Freeze, r admission.Rule, own string) bool {
	selects := func(patterns, ofRule []string) bool { return len(patterns) == 0 || overlap(patterns, ofRule) }
	inRegion := len(r.Regions) == 0 || selects(collections.Map(f.Regions, partition.Region), r.Regions)
	return len(changingCommands(r)) > 0 && inRegion && selects(f.Stacks, r.Stacks) && selects(f.Accounts, accountsOf(r, own))
}
