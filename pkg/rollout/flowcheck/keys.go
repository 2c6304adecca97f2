package flowcheck

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// The keys that built-in steps read from an environment and from the settings of a service.
var (
	environmentKeys = []string{"account", "region", "role", "parameters"}
	serviceKeys     = []string{"stack"}
)

// checkKeys finds unknown keys in the environments and in the settings of their services.
func checkKeys(o *spec.Order, steps []step) []finding {
	var out []finding
	for _, environment := range slices.Sorted(maps.Keys(spec.Members(o.Environments))) {
		u := useOf(steps, environment)
		for _, key := range u.unknownKeys(spec.Members(o.Environments, environment), environmentKeys) {
			subject := "the environment " + environment
			f := newFinding(u.first, environmentInvalid, unknownKey(subject, key, environmentKeys))
			f.sameAs = mentions(subject + " has " + key + " and no ")
			f.secret = closest(key, environmentKeys) == "parameters"
			out = append(out, f)
		}
	}
	for _, environment := range slices.Sorted(maps.Keys(spec.Members(o.Flow, "environments"))) {
		services := spec.Members(o.Flow, "environments", environment, "services")
		u := useOf(steps, environment)
		for _, service := range slices.Sorted(maps.Keys(services)) {
			out = append(out, u.checkService(service, spec.Members(services, service))...)
		}
	}
	return out
}

func (u use) checkService(service string, settings map[string]any) []finding {
	var out []finding
	at := u.first
	subject := "the service " + service + " of " + u.first.Environment
	at.Service = service
	for _, key := range u.unknownKeys(settings, serviceKeys) {
		f := newFinding(at, flowInvalid, unknownKey(subject, key, serviceKeys))
		if key == "parameters" {
			// spec.Order.Target reports this problem too. Match its message, so that the user sees the problem only once.
			f.sameAs = mentions(subject + " has parameters")
		} else {
			f.secret = nearMiss(key, "parameters") != ""
		}
		out = append(out, f)
	}
	// Reject a "stack" setting that is empty or not a string. Built-in steps would ignore it and use the service's name as the stack name.
	if stack, given := settings["stack"]; given && u.builtin {
		if text, _ := stack.(string); text == "" {
			out = append(out, newFinding(at, flowInvalid, "the stack of "+subject+" must be a string that is not empty"))
		}
	}
	return out
}

// unknownKeys returns the keys of an object in an environment's settings that should be reported as errors.
//
// If only built-in steps use the environment, every unknown key is an error. Otherwise a custom driver (Starlark code that adds step types)
// may read the key, even a driver of another flow that shares the file. Then only likely misspellings are errors, and only if the object
// lacks the correctly spelled key. A misspelling of "parameters" is always an error, because its values would be stored in clear text.
func (u use) unknownKeys(object map[string]any, known []string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(object)), func(key string) bool {
		if slices.Contains(known, key) {
			return true
		}
		meant := nearMiss(key, known...)
		_, both := object[meant]
		return !u.onlyBuiltin() && (meant == "" || both && meant != "parameters")
	})
}
