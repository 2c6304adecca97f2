package command

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
)

// The levels that --require-approval and diff --fail-on take.
const (
	approveNever       = plancheck.Never
	approveAnyChange   = plancheck.AnyChange
	approveBroadening  = plancheck.Broadening
	approveDestructive = plancheck.Destructive
	approveStateful    = plancheck.Stateful
)

const chooseLevel = "Choose " + plancheck.Levels + "."

// namedLosses limits the losses that a question names. The plan above it marks each of them.
const namedLosses = 10

// checkLevel returns an error if a flag's value is not a valid approval level. An empty value selects the flag's default.
func checkLevel(flag, level string) error {
	if level == "" || plancheck.IsLevel(level) {
		return nil
	}
	return usage(fmt.Sprintf("%s can't be %q", flag, level), chooseLevel)
}

// warnOfIgnoredLevel warns if the command line has both --yes and an approval level. They can't exclude each other, because a deploy that
// stops at a level advises repeating the command with --yes.
func (c *change) warnOfIgnoredLevel() {
	level := c.flags.cdkCompat.RequireApproval
	if level == "" || level == approveNever || !c.cmd.Flags().Changed("require-approval") {
		return
	}
	// watch sets c.flags.Yes by itself.
	if yes, _ := c.cmd.Flags().GetBool("yes"); !yes {
		return
	}

	c.Streams.Diagnostics(diag.Diagnostics{{
		Severity: diag.Warning, Code: "approval_level_ignored", Summary: "--require-approval " + level + " has no effect",
		Detail: "--yes skips the question at every level",
		Next:   "Leave out --yes, unless you have reviewed this plan. The deploy then stops only at the level " + level + ".",
	}})
}

// askIfNeeded asks the user to approve a plan that needs it, and returns an error unless the user does. A loss needs an answer at every
// level. If nobody can give one, the deploy starts nevertheless: the planner refuses it, or holds it for an admission rule's approval.
func (c *change) askIfNeeded(ctx context.Context, p planned) (asked bool, _ error) {
	loses := len(planrisk.Unconsented(p.views)) > 0
	if atRisk := c.statefulAtRisk(p.views); c.flags.keepsStateful != "" && (loses || len(atRisk) > 0) {
		return true, c.approveStateful(ctx, p, atRisk)
	}

	reachesLevel := plancheck.Reaches(c.flags.cdkCompat.RequireApproval, c.unallowed(p.views)) || planrisk.RevertsDrift(p.views)
	asksAboutLoss := loses && c.Streams.InTerminal
	if c.flags.Yes || (!reachesLevel && !asksAboutLoss) {
		return false, nil
	}
	return true, c.approve(ctx, p)
}

// showLosses names the losses to which an answer would consent, and the commands that would avoid them.
func (c *change) showLosses(list []plan.StackView) {
	losses := planrisk.Unconsented(list)
	if len(losses) == 0 {
		return
	}

	clauses := slices.Compact(collections.Map(losses, func(l planrisk.StackLoss) string { return l.Summary }))
	c.Streams.Notice("This deploy loses data: %s.", texts.FirstFew(clauses, namedLosses))
	commands := map[string]diag.Text{}
	for _, l := range losses {
		if l.Instead != "" {
			commands[l.Instead] = l.InsteadText()
		}
	}
	for _, line := range slices.Sorted(maps.Keys(commands)) {
		c.Streams.Notice("To keep the existing resources instead, answer no and run %s.", commands[line])
	}
}
