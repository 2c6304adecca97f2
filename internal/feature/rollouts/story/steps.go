package story

import (
	"encoding/json"

	"github.com/slipway-cdk/slipway/pkg/construct"
	"github.com/slipway-cdk/slipway/pkg/rollout"
)

// An event must stay small. Further steps become known when they begin.
const (
	mostSteps   = 100
	longestName = 100
)

// Steps lists the steps of a flow, so that people see what is yet to come. Of a flow that has not the form of one there are none: the
// program says what is wrong with it.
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
