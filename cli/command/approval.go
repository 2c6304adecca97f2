package command

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/internal/core/plancheck"
	"github.com/slipway-cdk/slipway/pkg/plan"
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

// duplicatesToApprove returns the stacks of CloudFormation that a deploy would copy, if a person is there to be asked.
func (c *change) duplicatesToApprove(list []plan.StackView) (names []string) {
	attended := c.streams.InTerminal && (!c.flags.Yes || c.flags.keepsStateful == "watch")
	for _, v := range list {
		if v.Duplicate && attended {
			names = append(names, v.Stack)
		}
	}
	return names
}

func (c *change) approveDuplicates(ctx context.Context, p planned, names []string) error {
	c.streams.Notice("This creates a second copy of %s, which CloudFormation manages. `slipway migrate` takes over the original instead.", locate.Abridged(names))
	return c.approve(ctx, p)
}
