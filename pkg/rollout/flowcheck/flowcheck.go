// Package flowcheck finds mistakes in the definition of a rollout: its flow (the file that lists the steps) and its environments. It looks
// for mistakes that the Starlark engine, which executes the flow, would ignore or would detect only after the first step has run. It does
// no I/O, and no message contains the value of a parameter.
//
// schema.go applies the flow's JSON Schema. keys.go checks the keys of environments and services, and nearmiss.go decides which keys are
// misspellings. places.go finds environments that share a stack. parameters.go checks parameter values against the templates. steps.go
// finds the steps that use an environment, and moves.go those that split a move.
package flowcheck

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

const (
	flowInvalid        = "com.gitlab.cd.reason.flow_definition_invalid"
	environmentInvalid = "com.slipway.reason.environment_invalid"
)

// finding is one mistake in a rollout's definition. Its extra fields help to drop duplicates (Merge) and to decide whether the rollout
// starts anyway (LeftToRollout).
type finding struct {
	rollout.Data
	// sameAs reports whether a problem that the Starlark engine reported is a duplicate of this finding. sameAs is nil if the engine can't
	// detect this kind of problem.
	sameAs func(engine rollout.Data) bool
	// secret is true if the finding is about an invalid key that probably holds parameter values, such as a misspelled "parameters".
	// Starting the rollout would store those values in clear text.
	secret bool
	// failsRollout is true if this problem must not keep the rollout from starting. The rollout starts and then fails, as it did in release
	// 0.2.0 (see LeftToRollout). It is set only for problems that the rollout's Starlark program does not detect itself.
	failsRollout bool
}

// newFinding returns a finding about the step that the first argument identifies. For a finding about the whole rollout, leave at.Position
// empty.
func newFinding(at rollout.Data, reason, message string) finding {
	at.Reason = reason
	at.Error = message
	if at.Position == nil {
		at.Position = []int{} // The callback URL requires a position in each event, even an empty one.
	}
	return finding{Data: at}
}

func findings(o *spec.Order) []finding {
	steps := stepsOf(o.Flow)
	return slices.Concat(checkSchema(o.Flow), checkNames(o, steps), checkKeys(o, steps), checkTargets(o, steps))
}

// Problems returns the mistakes in a rollout's flow (its list of steps) and environments. Each has a position, a reason and a message. The
// default account or region (o.Origin) may be empty because it is not known. Two environments are then reported as sharing a stack only if
// they would do so for every possible default.
//
// The Starlark engine finds some of the same problems, but words them differently. Use Merge to combine both lists without duplicates.
func Problems(o *spec.Order) []rollout.Data { return Merge(o, nil) }

// Merge combines the problems that the Starlark engine found with the results of Problems. The engine's problems come first, with a
// suggestion for an unknown step type, and duplicates of them are dropped.
func Merge(o *spec.Order, engine []rollout.Data) []rollout.Data {
	merged := collections.Map(engine, suggestType)
	for _, f := range findings(o) {
		if f.sameAs == nil || !slices.ContainsFunc(engine, f.sameAs) {
			merged = append(merged, f.Data)
		}
	}
	return merged
}

// LeftToRollout reports whether an invalid rollout should be started anyway, as release 0.2.0 did with every invalid one. The rollout then
// fails before its first step, and sends a step_failed event to its callback URL. engineRejects is true if the Starlark engine has found
// the rollout invalid.
//
// The result is always false if parameter values are probably under a wrong key, because starting the rollout would store them in clear
// text.
func LeftToRollout(o *spec.Order, engineRejects bool) bool {
	all := findings(o)
	if slices.ContainsFunc(all, func(f finding) bool { return f.secret }) {
		return false
	}
	return engineRejects || slices.ContainsFunc(all, func(f finding) bool { return f.failsRollout })
}
