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

// askIfNeeded asks the user to approve a plan that needs it, and returns an error unless the user does.
func (c *change) askIfNeeded(ctx context.Context, p planned) (asked bool, _ error) {
	switch {
	case c.asksAboutData(p.views):
		return true, c.approveStateful(ctx, p, c.statefulAtRisk(p.views))
	case c.asksAboutPlan(p.views):
		return true, c.approve(ctx, p)
	}
	return false, nil
}

// asksAboutData reports whether watch or --hotswap has to ask, whatever the flags say.
func (c *change) asksAboutData(list []plan.StackView) bool {
	return c.flags.keepsStateful != "" && (len(planrisk.Unconsented(list)) > 0 || len(c.statefulAtRisk(list)) > 0)
}

// asksAboutPlan reports whether the plans need an answer. A loss needs one at every level. If nobody can give one, the deploy starts
// nevertheless: the planner refuses it, or holds it for an admission rule's approval.
func (c *change) asksAboutPlan(list []plan.StackView) bool {
	if c.flags.Yes {
		return false
	}

	mayLose := len(planrisk.Unconsented(list))+len(planrisk.Possible(list)) > 0
	reachesLevel := plancheck.Reaches(c.flags.cdkCompat.RequireApproval, c.unallowed(list)) || planrisk.RevertsDrift(list)
	return reachesLevel || (mayLose && c.Streams.InTerminal)
}

// toShow returns the plans as the command prints them. They have variables and user data only if a person reviews them, because those
// often hold secrets, and the output of a job is kept in its log.
func (c *change) toShow(list []plan.StackView) []plan.StackView {
	isReviewed := c.flags.DryRun || (c.Streams.InTerminal && (c.asksAboutData(list) || c.asksAboutPlan(list)))
	if isReviewed {
		return list
	}
	return plan.WithoutFreeText(list)
}

// showLosses names the losses to which an answer would consent, and the commands that would avoid them.
func (c *change) showLosses(list []plan.StackView) {
	name := func(losses []planrisk.StackLoss) string {
		return texts.FirstFew(slices.Compact(collections.Map(losses, func(l planrisk.StackLoss) string { return l.Summary })), namedLosses)
	}
	losses := planrisk.Unconsented(list)
	ofRevert := func(l planrisk.StackLoss) bool { return planrisk.OfRevert(l.Loss) }
	if ofData := slices.DeleteFunc(slices.Clone(losses), ofRevert); len(ofData) > 0 {
		c.Streams.Notice("This deploy loses data: %s.", name(ofData))
	}
	if others := slices.DeleteFunc(slices.Clone(losses), func(l planrisk.StackLoss) bool { return !ofRevert(l) }); len(others) > 0 {
		c.Streams.Notice("This needs your consent: %s.", name(others))
	}
	if possible := planrisk.Possible(list); len(possible) > 0 {
		c.Streams.Notice("This deploy may lose data: %s.", name(possible))
	}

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
