package submit

import (
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
)

// WithoutStacks returns the request of a run that changes no stack itself, such as one that starts a rollout. It has the desk's RunID.
func (d Desk) WithoutStacks(sub run.Submission) request.Request {
	return request.Request{
		Version: request.Version, RunID: d.RunID, Command: sub.Command,
		Submitted: request.Submitted{Caller: sub.Caller, Region: d.Region, CreatedAt: d.Engine.Clock.Now().UTC()},
	}
}
