package eventlog

import (
	"encoding/json"

	"github.com/slipway-cdk/slipway/pkg/construct"
	"github.com/slipway-cdk/slipway/pkg/rollout"
)

// These limits keep the Started event small. Any further steps become known when they start.
const (
	mostSteps   = 100
	longestName = 100
)

// Steps lists the steps of a flow, so that users can see what is still to come. It returns nil for a malformed flow, whose errors the
// program reports.
func Steps(flow any) []rollout.Data {
	type step struct {
		Type, Name, Environment string
		Steps                   []step
	}
	var top step
	if body, err := json.Marshal(flow); err != nil || json.Unmarshal(body, &top) != nil {
		return nil
	}
	var list []rollout.Data
	add := func(s step, stage string, position ...int) {
		short := func(name string) string { return construct.Tail(name, longestName) }
		list = append(list, rollout.Data{Position: position, Stage: short(stage), StepType: short(s.Type), Environment: short(s.Environment)})
	}
	for i, outer := range top.Steps {
		if len(outer.Steps) == 0 {
			add(outer, "", i)
		}
		for j, inner := range outer.Steps {
			add(inner, outer.Name, i, j)
		}
	}
	return list[:min(len(list), mostSteps)]
}
