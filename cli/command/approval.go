package command

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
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
		Detail: "--yes approves every change, whatever its level",
		Next:   "Leave out --yes, unless you have reviewed this plan. The deploy then stops only at the level " + level + ".",
	}})
}

// duplicatesToApprove returns the stacks of CloudFormation that a deploy would copy, if a person is there to be asked.
func (c *change) duplicatesToApprove(list []plan.StackView) (stacks []addrs.StackRef) {
	attended := c.Streams.InTerminal && (!c.flags.Yes || c.flags.keepsStateful == "watch")
	for _, v := range list {
		if v.Duplicate && attended {
			stacks = append(stacks, plan.StackOf(v))
		}
	}
	return stacks
}

func (c *change) approveDuplicates(ctx context.Context, p planned, stacks []addrs.StackRef) error {
	names := collections.Map(stacks, func(s addrs.StackRef) string { return s.Name })
	c.Streams.Notice("This creates a second copy of %s, which CloudFormation manages. %s takes over the original instead.",
		locate.Abridged(names), "`slipway migrate "+addrs.InCommand(stacks...)+"`")
	return c.approve(ctx, p)
}

// wouldPassAsStateful reports whether a deploy has the default approval level, and would need no approval at the level stateful.
func (c *change) wouldPassAsStateful(list []plan.StackView) bool {
	level := c.cmd.Flag("require-approval")
	if level == nil || level.Changed || c.settings.requireApproval != "" || c.checkSavedPlan != nil {
		return false
	}
	return !plancheck.Reaches(approveStateful, plancheck.Unallowed(approveStateful, list, c.options.AllowChange)) && !planrisk.RevertsDrift(list)
}
