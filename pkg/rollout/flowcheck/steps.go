package flowcheck

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// step is a stage (a group of steps) or a step in a rollout's flow file, which may be malformed. Data identifies the step in the same way
// as an event about the step would.
type step struct {
	rollout.Data
	fields map[string]any
}

// stepsOf returns the stages and steps of a flow, in order.
func stepsOf(flow any) []step {
	return collections.Map(spec.StagesAndSteps(flow), func(s spec.Step) step {
		environment, _ := name(s.Fields["environment"])
		return step{rollout.Data{Position: s.Position, Stage: s.Stage, StepType: s.Type, Environment: environment}, s.Fields}
	})
}

func list(v any) []any {
	items, _ := v.([]any)
	return items
}

// name converts a value from a rollout's flow file to an environment name. It accepts a number too, because the Starlark program that
// executes the file does.
func name(v any) (string, bool) {
	switch v.(type) {
	case nil, bool, []any, map[string]any:
		return "", false
	}
	return fmt.Sprint(v), true
}

func (s step) builtin() bool { return strings.HasPrefix(s.StepType, rollout.StacksSteps) }

// environments returns the environments that the step works in.
func (s step) environments() []string {
	switch {
	case s.StepType == spec.StageType || s.StepType == spec.WaitType || s.StepType == spec.ApprovalType:
		return nil
	case s.Environment != "":
		return []string{s.Environment}
	case !s.builtin():
		return nil
	}
	var names []string
	for _, item := range list(s.fields["environments"]) {
		if one, ok := name(item); ok {
			names = append(names, one)
		}
	}
	return names
}

// eventData returns the event data that identifies this step and the given environment.
func (s step) eventData(environment string) rollout.Data {
	s.Environment = environment
	return s.Data
}

// use describes which steps of a rollout refer to one environment.
type use struct {
	// first identifies the first step that uses the environment. Its Position is empty if no step uses the environment.
	first rollout.Data
	// builtin is true if a step of one of Slipway's own types uses the environment. driver is true if a step of a type that the user's
	// Starlark code defines uses it.
	builtin, driver bool
}

func useOf(steps []step, environment string) use {
	u := use{first: rollout.Data{Environment: environment}}
	for _, s := range steps {
		if !slices.Contains(s.environments(), environment) {
			continue
		}
		if u.first.Position == nil {
			u.first = s.eventData(environment)
		}
		u.builtin = u.builtin || s.builtin()
		u.driver = u.driver || !s.builtin()
	}
	return u
}

func (u use) onlyBuiltin() bool { return u.builtin && !u.driver }

// checkNames reports each name in a step's list of environments that is not a defined environment. It skips a step that names a single
// environment, because the Starlark program that executes the steps checks that name itself.
func checkNames(o *spec.Order, steps []step) []finding {
	var out []finding
	inFlow := spec.Members(o.Flow, "environments")
	given := spec.Members(o.Environments)
	for _, s := range steps {
		if s.Environment != "" {
			continue
		}
		for _, environment := range s.environments() {
			var f finding
			if _, ok := given[environment]; !ok {
				f = newFinding(s.eventData(environment), "com.gitlab.cd.reason.environment_not_found",
					"the environment "+environment+" is not among environments"+didYouMean(closest(environment, slices.Sorted(maps.Keys(given)))))
			} else if _, ok := inFlow[environment]; !ok {
				f = newFinding(s.eventData(environment), "com.gitlab.cd.reason.service_environment_not_found",
					"the environment "+environment+" is not among flow_definition.environments")
			} else {
				continue
			}
			f.sameAs = mentionsAt(s.Position, "environment "+environment)
			out = append(out, f)
		}
	}
	return out
}

// suggestType adds the built-in type that was probably meant to the problem of a step with an unknown type.
func suggestType(problem rollout.Data) rollout.Data {
	if problem.Reason == spec.UnsupportedType && problem.StepType != spec.StageType { // A nested stage is not misspelled.
		last := problem.StepType[strings.LastIndexByte(problem.StepType, '.')+1:]
		problem.Error += didYouMean(nearMiss(last, slices.Sorted(maps.Keys(spec.ShortTypes))...))
	}
	return problem
}

// mentions returns a predicate that matches the problems whose message contains the given text.
func mentions(text string) func(rollout.Data) bool {
	return func(d rollout.Data) bool { return strings.Contains(d.Error, text) }
}

// mentionsAt returns a predicate that matches the problems at the given position whose message contains the given text. The word "steps"
// in a path such as "steps[0]" does not count as a match.
func mentionsAt(position []int, text string) func(rollout.Data) bool {
	return func(d rollout.Data) bool {
		return slices.Equal(d.Position, position) && strings.Contains(strings.ReplaceAll(d.Error, "steps[", "["), text)
	}
}
