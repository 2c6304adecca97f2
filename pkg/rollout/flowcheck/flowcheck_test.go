package flowcheck_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v4"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/flowcheck"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// types expands the abbreviations that these tests use for step types. For example, DEPLOY becomes "type: com.slipway.steps.deploy".
var types = strings.NewReplacer("STAGE", "type: com.gitlab.cd.steps.stage", "WAIT", "type: com.gitlab.cd.steps.wait", "APPROVAL", "type: com.gitlab.cd.steps.approval",
	"DEPLOY", "type: com.slipway.steps.deploy", "VERIFY", "type: com.slipway.steps.verify", "DESTROY", "type: com.slipway.steps.destroy", "ROLL", "type: com.example.roll")

func document(t *testing.T, text string) (value any) {
	t.Helper()
	err := yaml.Unmarshal([]byte(types.Replace(text)), &value)
	if err != nil {
		t.Fatal(err)
	}
	body, err := format.Marshal(value)
	if err == nil {
		err = format.Unmarshal(body, &value)
	}
	if err != nil {
		t.Fatal(err)
	}
	return value
}

func order(t *testing.T, flow, environments string) *spec.Order {
	t.Helper()
	return &spec.Order{
		ID: "1", Organization: "1", Flow: document(t, flow), Environments: document(t, environments),
		Stacks: []spec.Stack{{ID: "web", Name: "web", Path: "web"}, {ID: "db", Name: "db", Path: "db"}, {ID: "dns", Name: "dns", Path: "dns", Account: "111111111111", Region: "us-east-1"}},
	}
}

// twoRegions defines the environments that most tests use, "a" and "b". They are in different regions, and both have the service "web".
const twoRegions = `{a: {region: us-east-1}, b: {region: eu-west-1}}`

func withSteps(steps string) string {
	return `{environments: {a: {services: {web: {}}}, b: {services: {web: {}}}}, steps: [` + steps + `]}`
}

// expect checks that the problems have the expected positions and messages.
func expect(t *testing.T, problems []rollout.Data, want ...string) {
	t.Helper()
	var got []string
	for _, p := range problems {
		got = append(got, fmt.Sprint(p.Position, " ", p.Error))
		if p.Position == nil || !strings.Contains(p.Reason, ".reason.") {
			t.Errorf("%+v lacks a position or a reason", p)
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the problems differ (-want +got):\n%s", diff)
	}
}

// engineProblems returns all problems that the rollout's Starlark program finds when it validates the steps, without the checks of this
// package.
func engineProblems(t *testing.T, o *spec.Order) []rollout.Data {
	t.Helper()
	current, _ := rollout.ReleaseNamed("")
	program, err := current.NewProgram(o.Program())
	if err != nil {
		t.Fatal(err)
	}
	problems, err := rollout.Validation{All: true, Functions: durable.OfflineHost(o)}.Problems(o.Arguments(), func(host rollout.Host, arguments map[string]any) error {
		return program.Run(t.Context(), host, arguments, nil)
	})
	if err != nil {
		t.Fatal(err)
	}
	return problems
}

func TestAProblemThatTheEngineDescribesIsNotRepeated(t *testing.T) {
	for _, test := range []struct{ flow, environments string }{
		{flow: `[]`},
		{flow: `{}`},
		{flow: `{steps: 1}`},
		{flow: `{steps: []}`},
		{flow: `{environments: null, steps: [{APPROVAL}]}`},
		{flow: `{environments: {a: 1}, steps: [{DEPLOY, environment: a}]}`},
		{flow: `{environments: {a: {services: []}}, steps: [{DEPLOY, environment: a}]}`},
		{flow: `{environments: {a: {services: []}}, steps: [{DEPLOY, environment: a}]}`},
		{flow: `{environments: {a: {services: {web: {parameters: {Size: 1}}}}}, steps: [{DEPLOY, environment: a}]}`},
		{flow: withSteps(`1`)},
		{flow: withSteps(`{}`)},
		{flow: withSteps(`{type: 1}`)},
		{flow: withSteps(`{WAIT}`)},
		{flow: withSteps(`{WAIT, seconds: 1.5}`)},
		{flow: withSteps(`{APPROVAL, reason: 1}`)},
		{flow: withSteps(`{DEPLOY, environment: [a]}`)},
		{flow: withSteps(`{STAGE, steps: [{APPROVAL}]}`)},
		{flow: withSteps(`{STAGE, name: s}`)},
		{flow: withSteps(`{STAGE, name: s, steps: []}`)},
		{flow: withSteps(`{STAGE, name: s, steps: [1]}`)},
		{flow: withSteps(`{STAGE, name: s, steps: [{STAGE, name: t, steps: [{APPROVAL}]}]}`)},
		{withSteps(`{DEPLOY, environment: a}`), `{a: {accountId: "111111111111"}}`},
	} {
		t.Run(test.flow, func(t *testing.T) {
			o := order(t, test.flow, twoRegions)
			if test.environments != "" {
				o.Environments = document(t, test.environments)
			}
			engine := engineProblems(t, o)
			if own := flowcheck.Problems(o); len(engine) != 1 || len(own) != 1 {
				t.Fatalf("the engine finds %+v, and Problems %+v", engine, own)
			}
			if diff := cmp.Diff(engine, flowcheck.Merge(o, engine)); diff != "" {
				t.Errorf("mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

func TestOtherProblemsFollowThoseOfTheEngine(t *testing.T) {
	o := order(t, withSteps(`{WAIT, secnds: 1}, {STAGE, on_failure: retry}`), twoRegions)
	expect(t, flowcheck.Merge(o, engineProblems(t, o)),
		"[0] steps[0] waits and has no seconds",
		"[1] the stage steps[1] has no name",
		"[0] steps[0] has the unknown key secnds: did you mean seconds?",
		"[1] steps[1].on_failure must be stop or revert",
		"[1] steps[1] has no steps")
}

func TestAProblemHasTheFieldsOfItsStep(t *testing.T) {
	o := order(t, withSteps(`{APPROVAL}, {STAGE, name: s, steps: [{DEPLOY, environments: [a, b]}]}`), `{a: {}, b: {region: eu-west-1, zone: x}}`)
	want := []rollout.Data{{
		Position: []int{1, 0}, Stage: "s", StepType: "com.slipway.steps.deploy", Environment: "b", Reason: "com.slipway.reason.environment_invalid",
		Error: "the environment b has the unknown key zone: it may have only account, region, role and parameters",
	}}
	if diff := cmp.Diff(want, flowcheck.Problems(o)); diff != "" {
		t.Errorf("mismatch (-want +got):\n%s", diff)
	}
}

func TestWhichProblemsAreLeftToTheRollout(t *testing.T) {
	const both = `{DEPLOY, environment: a}, {DEPLOY, environment: b}`
	for name, test := range map[string]struct {
		flow, environments  string
		engineRejects, want bool
	}{
		"a problem that 0.2.0 did not find":           {withSteps(`{WAIT, seconds: -5}`), twoRegions, false, false},
		"such a problem next to one of the engine":    {withSteps(`{WAIT, seconds: -5}, {}`), twoRegions, true, true},
		"two environments that name no place":         {withSteps(both), `{a: {}, b: {}}`, false, true},
		"two environments that name the same place":   {withSteps(both), `{a: {region: eu-west-1}, b: {region: eu-west-1}}`, false, false},
		"misspelt parameters":                         {withSteps(`{}`), `{a: {Parameters: {Key: secret}}}`, true, false},
		"parameters in the flow's environment":        {`{environments: {a: {parameters: {Key: secret}}}}`, twoRegions, true, false},
		"misspelt parameters in a service's settings": {`{environments: {a: {services: {web: {params: {}}}}}, steps: [{DEPLOY, environment: a}, {}]}`, twoRegions, true, false},
	} {
		if got := flowcheck.LeftToRollout(order(t, test.flow, test.environments), test.engineRejects); got != test.want {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}

func TestTheKeysOfEnvironments(t *testing.T) {
	uses := map[string]string{
		"built-in": `{DEPLOY, environment: a}, {WAIT, seconds: 1}`, "mixed": `{DEPLOY, environment: a}, {ROLL, environment: a}`,
		"driver": `{ROLL, environment: a}`, "unused": `{DEPLOY, environment: b}`,
	}
	for meant, keys := range map[string][]string{
		"account":    {"Account", "acount", "accuont", "accountId", "account_id", "aws-account-id"},
		"region":     {"REGION", "regoin", "regions", "awsRegion"},
		"role":       {"Role", "roel", "roleArn", "role_arn"},
		"parameters": {"Parameters", "paramters", "paramaters", "parameter", "params", "parameter_overrides"},
		"":           {"cluster_agent_id", "cluster_agent_name", "namespace", "rule", "count", "amount", "reason", "version", "zone", "url", "service_account"},
	} {
		for _, key := range keys {
			for use, steps := range uses {
				problems := flowcheck.Problems(order(t, withSteps(steps), `{a: {`+key+`: {Key: marker}}, b: {}}`))
				want := "the environment a has the unknown key " + key + ": did you mean " + meant + "?"
				switch {
				case meant == "" && use != "built-in":
					expect(t, problems)
				case len(problems) != 1 || meant != "" && problems[0].Error != want || !strings.Contains(problems[0].Error, key) || strings.Contains(problems[0].Error, "marker"):
					t.Errorf("%s in a %s environment: %+v", key, use, problems)
				}
			}
		}
	}
}

func TestADriverMayHaveANearMissNextToTheKeyItself(t *testing.T) {
	o := order(t, withSteps(`{ROLL, environment: a}`), `{a: {region: eu-west-1, regions: [a, b], parameters: null, params: {}}}`)
	expect(t, flowcheck.Problems(o), "[0] the environment a has the unknown key params: did you mean parameters?")
}

func TestTheSettingsOfServices(t *testing.T) {
	const builtin, mixed, driver = `{DEPLOY, environment: a}`, `{DEPLOY, environment: a}, {ROLL, environment: a}`, `{ROLL, environment: a}`
	const misspelt = "[0] the service site of a has the unknown key stak: did you mean stack?"
	for _, test := range []struct {
		steps, settings string
		want            []string
	}{
		{builtin, `{stack: web}`, nil},
		{builtin, `null`, nil},
		{builtin, `{stak: web}`, []string{misspelt}},
		{mixed, `{stak: web}`, []string{misspelt}},
		{builtin, `{namespace: x}`, []string{"[0] the service site of a has the unknown key namespace: it may have only stack"}},
		{mixed, `{stack: web, namespace: x, track: stable, slack: ops}`, nil},
		{driver, `{parameters: {replicas: 2}, stack: [a, b]}`, nil},
		{mixed, `{stack: [web]}`, []string{"[0] the stack of the service site of a must be a string that is not empty"}},
		{builtin, `web`, []string{"[] environments.a.services.site must be an object"}},
	} {
		t.Run(test.settings, func(t *testing.T) {
			o := order(t, `{environments: {a: {services: {site: `+test.settings+`}}}, steps: [`+test.steps+`]}`, twoRegions)
			expect(t, flowcheck.Problems(o), test.want...)
		})
	}
}

func TestTheNamesInAListOfEnvironments(t *testing.T) {
	o := order(t, withSteps(`{DEPLOY, environments: [a, prodcution, production]}`), `{a: {}, production: {}}`)
	expect(t, flowcheck.Problems(o),
		"[0] the environment prodcution is not among environments: did you mean production?",
		"[0] the environment production is not among flow_definition.environments")
}

func TestTwoEnvironmentsMayNotShareAStack(t *testing.T) {
	const both = `{DEPLOY, environment: a}, {APPROVAL}, {DEPLOY, environment: b}`
	home := spec.Origin{Account: "111111111111", Region: "us-east-1"}
	for name, test := range map[string]struct {
		flow, environments string
		origin             spec.Origin
		want               string
	}{
		"neither names a place":         {withSteps(both), `{a: {}, b: {}}`, home, "web: say where each is with --environments"},
		"one names the default region":  {withSteps(both), `{a: {region: us-east-1}, b: {}}`, home, "web: both are in the account 111111111111 and the region us-east-1"},
		"one names the default account": {withSteps(both), `{a: {}, b: {account: 111111111111}}`, home, "web: both"},
		"one names the account by role": {withSteps(both), `{a: {account: "222222222222"}, b: {role: "arn:aws:iam::222222222222:role/r"}}`, home, "web: both"},
		"one step has both":             {withSteps(`{DEPLOY, environments: [a, b]}`), `{a: {}, b: {}}`, home, "web: say"},
		"the stack names its own place": {strings.ReplaceAll(withSteps(both), "web", "dns"), `{a: {region: us-east-1}, b: {}}`, spec.Origin{}, "dns: both"},
		"the services have two names":   {strings.Replace(withSteps(both), "web: {}", "site: {stack: web}", 1), `{a: {}, b: {}}`, home, "web: say"},
		"any default account is shared": {withSteps(both), `{a: {region: eu-west-1}, b: {region: eu-west-1}}`, spec.Origin{}, "web: both are in the default account and the region eu-west-1"},
		"the default region is unknown": {withSteps(both), `{a: {region: us-east-1}, b: {}}`, spec.Origin{}, ""},
		"the regions differ":            {withSteps(both), twoRegions, home, ""},
		"the accounts differ":           {withSteps(both), `{a: {}, b: {account: "222222222222"}}`, home, ""},
		"the stacks differ":             {strings.Replace(withSteps(both), "web", "db", 1), `{a: {}, b: {}}`, home, ""},
		"no step uses the other":        {withSteps(`{DEPLOY, environment: a}`), `{a: {}, b: {}}`, home, ""},
		"only a driver uses the other":  {withSteps(`{DEPLOY, environment: a}, {ROLL, environment: b}`), `{a: {}, b: {}}`, home, ""},
	} {
		t.Run(name, func(t *testing.T) {
			o := order(t, test.flow, test.environments)
			o.Origin = test.origin
			problems := flowcheck.Problems(o)
			if test.want == "" {
				expect(t, problems)
			} else if len(problems) != 1 || !slices.Equal(problems[0].Position, []int{0}) ||
				!strings.HasPrefix(problems[0].Error, "the environments a and b would have the same stack "+test.want) {
				t.Errorf("got %+v, want one problem at step 0 about the shared stack %s", problems, test.want)
			}
		})
	}
}
