package runcode

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

const (
	worker   = "arn:aws:lambda:us-east-1:444455556666:function:worker"
	rule     = "AWS::Events::Rule"
	schedule = "AWS::Scheduler::Schedule"
)

func deployed(t *testing.T, typeName, properties string) Deployed {
	t.Helper()

	entry := &state.Resource{ResourceType: typeName, PhysicalID: "it", Attributes: map[string]any{"Arn": "arn:it"}}
	if err := json.Unmarshal([]byte(strings.ReplaceAll(properties, "WORKER", worker)), &entry.Properties); err != nil {
		t.Fatal(err)
	}

	return Deployed{Resource: addrs.Resource{Stack: addrs.StackRef{Account: "111122223333", Region: "eu-west-1"}}, Address: "App/It", Entry: entry}
}

func TestATriggerCallsItsTargetWithItsInput(t *testing.T) {
	call := Call{ID: "id", Time: time.Date(2027, 1, 2, 3, 4, 5, 0, time.UTC)}

	for _, c := range []struct{ typeName, properties, want string }{
		{rule, `{"EventPattern": {}, "Targets": [{"Arn": "WORKER", "Input": "{\"job\": 1}"}]}`, `{"job": 1}`},
		{rule, `{"ScheduleExpression": "rate(1 day)", "Targets": [{"Arn": "WORKER"}]}`, `"source":"aws.events","time":"2027-01-02T03:04:05Z"`},
		{schedule, `{"ScheduleExpression": "rate(1 day)", "Target": {"Arn": "WORKER"}}`, `"source":"aws.scheduler"`},
		{schedule, `{"Target": {"Arn": "WORKER", "Input": "\"<aws.scheduler.scheduled-time>\""}}`, `"2027-01-02T03:04:05Z"`},
	} {
		target, err := TargetOf(deployed(t, c.typeName, c.properties), call)
		if err != nil {
			t.Fatalf("%s: %v", c.properties, err)
		}

		if got := target.Name + target.Account + target.Region; got != worker+"444455556666us-east-1" {
			t.Errorf("%s: the target is %+v", c.properties, target)
		}

		if !strings.Contains(string(target.Input), c.want) {
			t.Errorf("%s: the input is %s, want %s in it", c.properties, target.Input, c.want)
		}
	}
}

func TestATriggerWithoutOneKnownCallIsRefused(t *testing.T) {
	for properties, want := range map[string]string{
		`{"Targets": [{"Arn": "WORKER"}, {"Arn": "WORKER"}]}`:                         "it has 2 targets",
		`{"Targets": [{"Arn": "arn:aws:sqs:eu-west-1:111122223333:jobs"}]}`:           "not a function or a state machine",
		`{"EventPattern": {}, "Targets": [{"Arn": "WORKER"}]}`:                        "depends on the event",
		`{"ScheduleExpression": "", "Targets": [{"Arn": "WORKER", "InputPath": ""}]}`: "depends on the event",
		`{"Targets": [{"Arn": "WORKER", "Input": "{\"key\": \"***\"}"}]}`:             "has a secret",
	} {
		_, err := TargetOf(deployed(t, rule, properties), Call{})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", properties, err, want)
		}
	}
}

func TestSecretsAndLoadersAreLeftOutOfVariables(t *testing.T) {
	v := FunctionVariables(deployed(t, "AWS::Lambda::Function", `{"Environment": {"Variables": {
		"TABLE": "$(orders)", "LIMIT": "10", "SECRET_ARN": "arn:aws:secretsmanager:eu-west-1:111122223333:secret:db", "ENV": "dev", "NODE_ENV": "test",
		"GIT_SHA": "4f2a", "2FA": "on",
		"A": "***", "B": "{{resolve:secretsmanager:db}}", "DB_PASSWORD": "made-up-password",
		"NODE_OPTIONS": "--require /opt/x", "Path": "/opt", "LD_PRELOAD": "x", "AWS_ENDPOINT_URL_S3": "x", "X=Y": "z"}}}`))

	if got, want := slices.Sorted(maps.Keys(v.Values)), strings.Fields("ENV GIT_SHA LIMIT NODE_ENV SECRET_ARN TABLE _2FA"); !slices.Equal(got, want) {
		t.Errorf("the variables are %q, want %q", got, want)
	}

	if want := strings.Fields("A B DB_PASSWORD"); !slices.Equal(v.Secrets, want) {
		t.Errorf("the secrets are %q, want %q", v.Secrets, want)
	}

	if want := strings.Fields("AWS_ENDPOINT_URL_S3 LD_PRELOAD NODE_OPTIONS Path X=Y"); !slices.Equal(v.Loaders, want) {
		t.Errorf("the loaders are %q, want %q", v.Loaders, want)
	}
}
