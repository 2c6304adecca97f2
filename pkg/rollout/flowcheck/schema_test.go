package flowcheck_test

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/rollout/flowcheck"
)

// everyForm is a flow that uses all the syntax that release 0.2.0 documented, and all the syntax added since.
const everyForm = `{$schema: flow.schema.json, x-shared: {any: thing}, supersede: true,
environments: {a: {services: {web: {}, data: {stack: db}}}, b: {services: {web: {}}}, "7": {services: {}}},
steps: [
  {DEPLOY, environment: a, services: [web], options: {noRollback: true}},
  {type: com.slipway.steps.smoke, function: f, payload: {a: 1}, repeatable: true},
  {ROLL}, {ROLL, environment: 7, environments: whatever}, {WAIT, seconds: 0}, {APPROVAL},
  {STAGE, name: s, on_failure: revert, steps: [
    {type: com.slipway.steps.probe, url: "https://app.test"}, {WAIT, seconds: 5}, {APPROVAL, reason: why},
    {DEPLOY, environments: [a, b]}, {type: com.slipway.steps.bake, environments: [a]}]}]}`

func TestTheSchemaAcceptsEveryDocumentedForm(t *testing.T) {
	expect(t, flowcheck.Problems(order(t, everyForm, twoRegions)))
	for _, path := range []string{"flow.yaml", "canary/flow.yaml"} {
		example, err := os.ReadFile("../../../examples/rollout/" + path)
		if err != nil {
			t.Fatal(err)
		}
		expect(t, flowcheck.Problems(order(t, string(example), `{}`)))
	}
}

func TestViolationsOfTheSchemaAreExplained(t *testing.T) {
	for flow, want := range map[string]string{
		`{step: [{APPROVAL}]}`:                    "[] the flow has the unknown key step: did you mean steps?",
		`{version: 1, steps: [{APPROVAL}]}`:       "[] the flow has the unknown key version: it may have only environments, steps and supersede",
		`{supersede: "yes", steps: [{APPROVAL}]}`: "[] supersede must be true or false",
		`{steps: []}`:                             "[] steps must be a list that is not empty",
		`{environments: {a: {}}, steps: [{type: com.gitlab.cd.steps.wait}]}`: "[0] steps[0] has no seconds",
		`{environments: {a: {services: {}, parameters: {Key: marker}}}, steps: [{APPROVAL}]}`: "[] environments.a has the unknown key parameters: " +
			"parameter values belong in the file of --environments, under the environment's key parameters",
		withSteps(`{WAIT, seconds: -5}`):                                            "[0] steps[0].seconds must be a whole number of at least 0",
		withSteps(`{WAIT, seconds: 1, environment: a}`):                             "[0] steps[0] has the unknown key environment: it may have only seconds and type",
		withSteps(`{APPROVAL, approvers: [ann]}`):                                   "[0] steps[0] has the unknown key approvers: it may have only reason and type",
		withSteps(`{STAGE, name: s, when: manual, steps: [{APPROVAL}]}`):            "[0] steps[0] has the unknown key when: it may have only name, on_failure, steps and type",
		withSteps(`{STAGE, name: s, onFailure: revert, steps: [{APPROVAL}]}`):       "[0] steps[0] has the unknown key onFailure: did you mean on_failure?",
		withSteps(`{STAGE, name: s, on_failure: Revert, steps: [{APPROVAL}]}`):      "[0] steps[0].on_failure must be stop or revert: did you mean revert?",
		withSteps(`{STAGE, name: s, steps: [{APPROVAL}, {APPROVAL, reasno: why}]}`): "[0 1] steps[0].steps[1] has the unknown key reasno: did you mean reason?",
		withSteps(`{STAGE, name: s, steps: [{STAGE}]}`):                             "[0 0] steps[0].steps[0] is not allowed. Stages can't be nested.",
		withSteps(`{DEPLOY, environment: a, environments: [b]}`):                    "[0] steps[0] is not allowed. A step has either environment or environments.",
		withSteps(`{DEPLOY, environments: []}`):                                     "[0] steps[0].environments must be a list that is not empty and has no duplicates",
		withSteps(`{DEPLOY, environments: [a, a]}`):                                 "[0] steps[0].environments must be a list that is not empty and has no duplicates",
		withSteps(`{DEPLOY, environments: [a, {}]}`):                                "[0] steps[0].environments[1] must be a string",
	} {
		t.Run(flow, func(t *testing.T) { expect(t, flowcheck.Problems(order(t, flow, twoRegions)), want) })
	}
}

// variants returns the values that differ from v in one place: a value is replaced, or a key is removed or added.
func variants(v any, replacements []any) []any {
	out := slices.Clone(replacements)
	switch v := v.(type) {
	case []any:
		for i, item := range v {
			for _, other := range variants(item, replacements) {
				out = append(out, slices.Replace(slices.Clone(v), i, i+1, other))
			}
		}
	case map[string]any:
		added := maps.Clone(v)
		added["other"] = "x"
		out = append(out, added)
		for key, value := range v {
			removed := maps.Clone(v)
			delete(removed, key)
			out = append(out, removed)
			for _, other := range variants(value, replacements) {
				changed := maps.Clone(v)
				changed[key] = other
				out = append(out, changed)
			}
		}
	}
	return out
}

// A second JSON Schema library validates each variant of a valid flow. This package must find the same violations, and must explain each
// one without falling back to a library's message.
func TestTheSchemaIsAppliedAsAnotherValidatorAppliesIt(t *testing.T) {
	judge := jsonschema.NewCompiler().MustCompile("../flow.schema.json")
	o := order(t, everyForm, twoRegions)
	replacements, _ := document(t, `[null, true, -1, 1.5, "", a, [], [1], {}, com.gitlab.cd.steps.stage, com.gitlab.cd.steps.wait]`).([]any)
	for _, flow := range sample.Of(t, variants(o.Flow, replacements)) {
		o.Flow = flow
		violations := 0
		for _, p := range flowcheck.Problems(o) {
			if strings.Contains(p.Error, "does not match its schema") || strings.HasSuffix(p.Error, " ") {
				t.Errorf("%v is not explained: %s", flow, p.Error)
			}
			if strings.HasSuffix(p.Reason, ".flow_definition_invalid") && p.Service == "" {
				violations++
			}
		}
		if err := judge.Validate(flow); (err == nil) != (violations == 0) {
			t.Errorf("%v has %d violations, and the judge says: %v", flow, violations, err)
		}
	}
}
