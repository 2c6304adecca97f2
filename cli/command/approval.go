package command

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

// The levels that --require-approval and diff --fail-on take. All but "stateful" are the CDK's.
const (
	approveNever       = "never"
	approveAnyChange   = "any-change"
	approveBroadening  = "broadening"
	approveDestructive = "destructive"
	approveStateful    = "stateful"
)

const chooseLevel = "Choose any-change, broadening, destructive, stateful or never."

// checkLevel returns an error if a flag's value is not a valid approval level. An empty value selects the flag's default.
func checkLevel(flag, level string) error {
	switch level {
	case "", approveNever, approveAnyChange, approveBroadening, approveDestructive, approveStateful:
		return nil
	}
	return usage(fmt.Sprintf("%s can't be %q", flag, level), chooseLevel)
}

// reachesLevel reports whether the plans have, or may have, a change of the kind that level names. The level is a value of
// --require-approval or --fail-on, such as "broadening". An empty level means "any-change".
func reachesLevel(level string, list []plan.StackView) bool {
	switch risks := views.RisksOf(list); level {
	case approveNever:
		return false
	case approveBroadening:
		return risks.MayBroaden()
	case approveDestructive:
		return risks.MayDestroy()
	case approveStateful:
		return risks.MayLoseData()
	default:
		return views.CountPlan(list).Any() || len(risks.NotCompared) > 0
	}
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
