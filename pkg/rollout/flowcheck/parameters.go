package flowcheck

import (
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// Previous reports whether a deployed stack may already have a value for a parameter. A deploy reuses that value if no new value is given.
// Previous must return true if it can't tell.
type Previous func(stack spec.Target, parameter string) bool

// Parameters checks the parameter values of each environment against the templates of the stacks that are deployed or verified there.
// values has the form of spec.Secrets.Parameters. A parameter with neither a value nor a Default is a problem, unless the previous callback
// says that the deployed stack may already have a value. asm is nil if the rollout needs no CDK app.
//
// Parameters does not evaluate a template's Rules, and does not check that a value refers to an existing resource. The deploy does both.
func Parameters(o *spec.Order, asm *assembly.Assembly, values map[string]map[string]map[string]string, previous Previous) []rollout.Data {
	if asm == nil {
		return nil
	}
	var out []rollout.Data
	targets := o.Targets()
	checked := map[[2]string]bool{}
	for _, s := range stepsOf(o.Flow) {
		for _, t := range targets {
			key := [2]string{t.Environment, t.Stack.ID}
			if !s.binds(t) || checked[key] {
				continue
			}
			checked[key] = true
			at := s.eventData(t.Environment)
			at.Service = t.Service
			for _, stack := range spec.Among(asm, t) {
				for _, problem := range checkStack(t, stack, values[t.Environment][stack.ID], previous) {
					out = append(out, newFinding(at, environmentInvalid, fmt.Sprintf("the stack %s in the environment %s: %s", t.Stack.Path, t.Environment, problem)).Data)
				}
			}
		}
	}
	return out
}

// binds reports whether the step deploys or verifies t, and therefore needs values for the parameters of t's template.
func (s step) binds(t spec.Target) bool {
	if s.StepType != rollout.StacksSteps+"deploy" && s.StepType != rollout.StacksSteps+"verify" || !slices.Contains(s.environments(), t.Environment) {
		return false
	}
	services, chosen := s.fields["services"]
	return !chosen || slices.Contains(list(services), any(t.Service))
}

func checkStack(target spec.Target, stack *assembly.Stack, given map[string]string, previous Previous) []string {
	t, err := template.Parse(stack.Template)
	if err != nil {
		return nil // the deploy will report the malformed template, along with the construct that caused the error
	}
	values := map[string]string{}
	maps.Copy(values, stack.Parameters)
	maps.Copy(values, given)
	var problems []string
	for _, name := range slices.Sorted(maps.Keys(t.Parameters)) {
		one := *t
		one.Parameters = map[string]*template.Parameter{name: t.Parameters[name]}
		if value, ok := values[name]; ok {
			problems = append(problems, checkValue(&one, name, value, target.Place.Region)...)
		} else if needsValue(&one, name) && !previous(target, name) {
			problems = append(problems, fmt.Sprintf("parameter %s has no value, no Default and no value from an earlier deploy: "+
				"add it to the environment's parameters, or pass --parameters %s/%s=VALUE", name, target.Environment, name))
		}
	}
	return problems
}

// checkValue validates a value for a template parameter. t must declare no other parameter. region is "" if it is not known.
func checkValue(t *template.Template, name, value, region string) []string {
	// The value may be the name of an SSM parameter. Pretend that this SSM parameter exists, because it can't be read here.
	bound, diags := t.BindParameters(map[string]string{name: value}, map[string]any{template.SSMFact(value): ""})
	var problems []string
	for _, d := range append(diags, t.ZonesElsewhere(region, bound)...) {
		problems = append(problems, texts.JoinNonEmpty(": ", d.Summary, d.Detail))
	}
	return slices.Compact(problems) // remove duplicates, because several items of a list may have the same problem
}

// needsValue reports whether the named parameter must be given a value. t must declare no other parameter. A parameter needs no value if it
// has a Default, or if it has an SSM type and is unused.
func needsValue(t *template.Template, name string) bool {
	if t.Parameters[name].Default != nil {
		return false
	}
	_, diags := t.BindParameters(nil, nil)
	return diags.HasErrors()
}
