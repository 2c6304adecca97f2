package durable

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
)

// blamesVersion reports whether a failure may be the fault of the deployed version. Any other failure marks nothing as unhealthy, and
// reverts nothing.
func blamesVersion(failure *rollout.Data) bool {
	return !slices.ContainsFunc([]string{alarmWasFiring, codes.Superseded, codes.Frozen}, func(code string) bool { return eventlog.HasReason(failure, code) })
}

// worstFailure returns the failure to report for a step. The program reports that of the step's first environment. If that one does not
// blame the version, it must not keep another environment's failed deploy from being reverted.
func (t *turn) worstFailure(ofStep rollout.Data) rollout.Data {
	if blamesVersion(&ofStep) {
		return ofStep
	}

	for _, e := range t.j.Events {
		if e.Type == rollout.ServiceFailed && slices.Equal(e.Data.Position, ofStep.Position) && blamesVersion(&e.Data) {
			ofStep.Reason = e.Data.Reason
			ofStep.Error = e.Data.Error
			break
		}
	}
	return ofStep
}
