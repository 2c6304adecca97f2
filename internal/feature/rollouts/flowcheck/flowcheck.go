// Package flowcheck finds the mistakes in a rollout's spec that the Starlark engine ignores, or would meet only after the first step. It
// does no I/O, and no message contains the value of a parameter.
//
// schema.go applies the flow's JSON Schema. keys.go checks the keys of environments and services, and nearmiss.go decides which keys are
// misspellings. places.go finds environments that share a stack. parameters.go checks parameter values against the templates. steps.go
// finds the steps that use an environment.
package flowcheck

import (
	"slices"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout"
)

const (
	flowInvalid        = "com.gitlab.cd.reason.flow_definition_invalid"
	environmentInvalid = "com.slipway.reason.environment_invalid"
)

// finding is a problem, with what Merge and LeftToRollout need to know about it.
type finding struct {
	rollout.Data
	// sameAs reports whether a problem that the engine has found describes this one. It is nil if the engine can't find this one.
	sameAs func(engine rollout.Data) bool
	// secret is true if the problem is a key that probably has parameter values, which would be stored in clear text with the spec.
	secret bool
	// failsRollout is true if release 0.2.0 reported the problem as a failed rollout, although the engine does not find it.
	failsRollout bool
}

// found returns a finding about a step. at has no position if the finding is about the whole rollout.
func found(at rollout.Data, reason, message string) finding {
	at.Reason = reason
	at.Error = message
	if at.Position == nil {
		at.Position = []int{} // receivers require a position
	}
	return finding{Data: at}
}

func findings(o *spec.Order) []finding {
	steps := stepsOf(o.Flow)
	return slices.Concat(checkSchema(o.Flow), checkNames(o, steps), checkKeys(o, steps), checkPlaces(o, steps))
}

// Problems returns the problems of the flow and the environments. Each has a position, a reason and a message. If the
// account or the region of o.Origin is empty, two environments conflict only if they would conflict for every possible
// account or region.
//
// The engine finds some of these problems too, and has its own reasons and messages for them. Use Merge to report both.
func Problems(o *spec.Order) []rollout.Data { return Merge(o, nil) }

// Merge returns the problems that the engine has found, unchanged, followed by those of Problems that they don't describe.
func Merge(o *spec.Order, engine []rollout.Data) []rollout.Data {
	merged := slices.Clone(engine)
	for _, f := range findings(o) {
		if f.sameAs == nil || !slices.ContainsFunc(engine, f.sameAs) {
			merged = append(merged, f.Data)
		}
	}
	return merged
}

// LeftToRollout reports whether a rollout that has problems is started anyway, so that it fails before its first step and its receiver
// gets a step_failed event. Release 0.2.0 did that for every flow that it rejected. engineRejects says whether the engine rejects the flow.
// A spec that probably has parameter values in clear text is never started, because that would store them.
func LeftToRollout(o *spec.Order, engineRejects bool) bool {
	all := findings(o)
	if slices.ContainsFunc(all, func(f finding) bool { return f.secret }) {
		return false
	}
	return engineRejects || slices.ContainsFunc(all, func(f finding) bool { return f.failsRollout })
}
