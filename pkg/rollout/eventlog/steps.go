package eventlog

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// These constants limit the list of steps in the Started event, to keep the event small. A step that doesn't fit is reported only when it
// starts.
const (
	maxSteps      = 100
	maxNameLength = 100
)

// Steps lists the steps that a rollout will run, so that users can see what is still to come.
func Steps(o *spec.Order) []rollout.Data {
	short := func(name string) string { return construct.Tail(name, maxNameLength) }
	var list []rollout.Data
	for _, s := range o.Steps() {
		if s.Position[0] >= o.Start.FirstStep {
			list = append(list, rollout.Data{Position: s.Position, Stage: short(s.Stage), StepType: short(s.Type), Environment: short(strings.Join(s.Environments, ", "))})
		}
	}
	return list[:min(len(list), maxSteps)]
}
