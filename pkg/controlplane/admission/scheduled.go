package admission

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Scheduled returns the IAM role for a scheduled drift check of a stack. Such a check has no caller, so the principals of the rules are
// ignored. The role comes from the first rule that allows drift detection on the stack, or else from the first that allows deploying it. ok
// is false if neither exists. The "own" parameter is the control plane's account.
func (p Policy) Scheduled(stack addrs.StackRef, own string) (role *acting.Role, ok bool) {
	anybody := Policy{Rules: slices.Clone(p.Rules)}
	for i := range anybody.Rules {
		anybody.Rules[i].Principals = []string{"*"}
	}
	for _, command := range []runlog.Command{tasks.Drift, runlog.CommandDeploy} {
		if role, no := anybody.Decide(Ask{Who: Who{Principal: run.Schedule}, Command: command, Stack: stack, Own: own}); no == nil {
			return role, true
		}
	}
	return nil, false
}
