package command

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/runlog"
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
func (env *environment) duplicatesToApprove(list []plan.StackView, f changeFlags) (names []string) {
	attended := env.streams.InTerminal && (!f.Yes || f.keepsStateful == "watch")
	for _, v := range list {
		if v.Duplicate && attended {
			names = append(names, v.Stack)
		}
	}
	return names
}

func (env *environment) approveDuplicates(ctx context.Context, p planned, f changeFlags, names []string) error {
	env.streams.Notice("This creates a second copy of %s, which CloudFormation manages. `slipway migrate` takes over the original instead.", abridged(names))
	return env.approve(ctx, p, f, change{command: runlog.CommandDeploy})
}
