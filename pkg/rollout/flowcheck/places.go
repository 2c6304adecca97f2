package flowcheck

import (
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// checkTargets finds pairs of environments that resolve to the same stack, in which case a deploy to staging could change production. It
// checks only the environments that built-in steps use. The default account or region may be unknown. An environment that uses it is then
// assumed to differ from one that names an account or region explicitly.
func checkTargets(o *spec.Order, steps []step) []finding {
	// used has one entry for each environment: the first step of a built-in type that uses the environment.
	var used []rollout.Data
	for _, s := range steps {
		for _, environment := range s.environments() {
			if s.builtin() && !slices.ContainsFunc(used, func(d rollout.Data) bool { return d.Environment == environment }) {
				used = append(used, s.eventData(environment))
			}
		}
	}
	targets := map[string][]spec.Target{}
	for _, t := range o.Targets() {
		targets[t.Environment] = append(targets[t.Environment], t)
	}
	var out []finding
	for i, first := range used {
		for _, second := range used[i+1:] {
			if a, b, ok := sharedStack(targets[first.Environment], targets[second.Environment]); ok {
				out = append(out, sameTarget(first, a, b))
			}
		}
	}
	return out
}

func sharedStack(first, second []spec.Target) (a, b spec.Target, ok bool) {
	places := map[addrs.StackRef]spec.Target{}
	for _, t := range second {
		places[t.Place] = t
	}
	for _, a = range first {
		if b, ok = places[a.Place]; ok {
			break
		}
	}
	return a, b, ok
}

func sameTarget(at rollout.Data, a, b spec.Target) finding {
	problem := fmt.Sprintf("the environments %s and %s would have the same stack ", a.Environment, b.Environment)
	advice := "say where each is with --environments"
	if a.Placed || b.Placed {
		advice = fmt.Sprintf("both are in %s and %s, so give one of them another account or region with --environments",
			orDefault("account", a.Place.Account), orDefault("region", a.Place.Region))
	}
	f := newFinding(at, environmentInvalid, problem+a.Place.Name+": "+advice)
	f.sameAs = mentions(problem)
	f.failsRollout = !a.Placed && !b.Placed
	return f
}

func orDefault(noun, value string) string {
	if value == "" {
		return "the default " + noun
	}
	return "the " + noun + " " + value
}
