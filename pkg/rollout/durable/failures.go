package durable

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// blamesVersion reports whether a failure may be the fault of the deployed version. Any other failure marks nothing as unhealthy, and
// reverts nothing.
func blamesVersion(failure *rollout.Data) bool {
	return !slices.ContainsFunc([]string{alarmWasFiring, codes.Superseded, codes.Frozen}, func(code string) bool { return eventlog.HasReason(failure, code) })
}

// gravity orders failures. One that does not blame the version is the lightest, and an error is graver than somebody's decision.
func gravity(failure rollout.Data) int {
	switch {
	case !blamesVersion(&failure):
		return 0
	case eventlog.StandingOfReason(failure.Reason) != standing.Failed:
		return 1
	}
	return 2
}

// worstFailure returns the failure to report for a step. The program reports that of the step's first environment. That one must neither
// hide another environment's failed deploy, nor keep it from being reverted.
func (t *turn) worstFailure(ofStep rollout.Data) rollout.Data {
	for _, e := range t.j.Events {
		if e.Type == rollout.ServiceFailed && slices.Equal(e.Data.Position, ofStep.Position) && gravity(e.Data) > gravity(ofStep) {
			ofStep.Reason = e.Data.Reason
			ofStep.Error = e.Data.Error
		}
	}
	return ofStep
}

// codeOfService returns the code of the event with which a stack of a step fails. The program reports a failure for each stack that a
// failed deploy step has not deployed. The code is NotBegun if no run of the step has begun on the stack.
func (t *turn) codeOfService(ctx context.Context, failure rollout.Data) (string, error) {
	if failure.StepType != spec.DeployType {
		return "", nil
	}
	targets := t.order.Targets()
	at := slices.IndexFunc(targets, func(s spec.Target) bool { return s.Environment == failure.Environment && s.Service == failure.Service })
	if at < 0 {
		return "", nil
	}

	for _, e := range slices.Backward(t.j.Events) {
		if e.Type == rollout.StepStarted {
			break
		}
		if e.Type != eventlog.RunStarted || e.Data.Environment != failure.Environment {
			continue
		}
		begun, err := t.stacksBegunBy(ctx, e.Run)
		if err != nil || slices.Contains(begun, targets[at].Place) {
			return "", err
		}
	}
	return codes.NotBegun, nil
}

// stacksBegunBy returns the stacks on which a deployment that has ended has begun. A turn reads them once.
func (t *turn) stacksBegunBy(ctx context.Context, runID string) ([]addrs.StackRef, error) {
	if stacks, known := t.begunStacks[runID]; known {
		return stacks, nil
	}
	children, err := t.childRuns(ctx, runID)
	if err != nil {
		return nil, err
	}

	var stacks []addrs.StackRef
	for _, child := range children {
		if !child.Failure.NotBegun() {
			stacks = append(stacks, child.Stack)
		}
	}
	if t.begunStacks == nil {
		t.begunStacks = map[string][]addrs.StackRef{}
	}
	t.begunStacks[runID] = stacks
	return stacks, nil
}
