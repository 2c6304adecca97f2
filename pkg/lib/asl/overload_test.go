package asl_test

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/statemachine"
)

func TestEveryTaskOutsideAWaveOutlastsAnHourOfThrottling(t *testing.T) {
	died, err := os.ReadFile("../../../infra/died.asl.json")
	if err != nil {
		t.Fatal(err)
	}
	for _, definition := range [][]byte{statemachine.Run, statemachine.Settle, statemachine.Rollout, died} {
		var machine struct {
			States map[string]struct {
				Type, Resource string
				Retry          []struct {
					ErrorEquals                  []string
					MaxAttempts, MaxDelaySeconds int
				}
			}
		}
		if err := json.Unmarshal(definition, &machine); err != nil {
			t.Fatal(err)
		}
		for name, s := range machine.States {
			// These two tasks need no Retry rules, because the state machine can go on without them. If "Wait for the end of a stack" is
			// throttled, a Wait state runs instead. If "Poll resources" fails, the resources are polled along with the next batch of
			// operations.
			if s.Type != "Task" || name == "Wait for the end of a stack" || name == "Poll resources" {
				continue
			}
			want := []string{"Lambda.TooManyRequestsException", "Slipway.Throttled"}
			// A waitForTaskToken task does not retry server errors. It catches them and goes to a Wait state instead.
			if !strings.HasSuffix(s.Resource, "waitForTaskToken") {
				want = append(want, "Lambda.ServiceException", "Lambda.SdkClientException", "Slipway.Unavailable")
				for _, code := range awscall.NotReadyCodes() {
					want = append(want, "Lambda."+code)
				}
			}
			if strings.Contains(s.Resource, "startExecution") {
				want = []string{
					"StepFunctions.AWSStepFunctionsException", "StepFunctions.ThrottlingException", "StepFunctions.ExecutionLimitExceededException",
					"StepFunctions.SdkClientException",
				}
			}
			// The retries must last at least 100 minutes. With full jitter, the average delay is half of MaxDelaySeconds.
			if len(s.Retry) == 0 || !slices.Equal(s.Retry[0].ErrorEquals, want) || s.Retry[0].MaxAttempts*s.Retry[0].MaxDelaySeconds/2 < 100*60 {
				t.Errorf("the retriers of %q are %+v", name, s.Retry)
			}
		}
	}
}

func TestAParkedRunInvokesThePlannerAgainAfterThrottlingAndItsTimeout(t *testing.T) {
	p := &planner{action: "park", name: "Slipway.Throttled", until: time.Minute, responses: map[string][]string{
		"open": {`{"kind":"WAIT","runId":"r-1","decision":1,"seconds":1,"park":true}`}, "next": {done}, "close": {`{"result":"SUCCEEDED"}`},
	}}
	if x := runShipped(t, p, nil, `{"runId":"r-1"}`); summary(x) != finished || p.counts()["park"] < 2 || p.counts()["next"] != 1 {
		t.Errorf("got %s, %v; want %s after at least 2 calls of park and 1 of next", summary(x), p.counts(), finished)
	}
}

func TestASuccessorsFailureIsOnlyAnInterruptionIfTheSuccessorDied(t *testing.T) {
	successor := `{"kind":"CONTINUE","runId":"r-1","decision":7,"successor":"x-2"}`
	p := &planner{responses: map[string][]string{"open": {successor}, "next": {done}, "close": {failedRun}, "explain": {`{"runId":"r-1","cause":"failed"}`, `{"runId":"r-1","cause":"failed"}`}}}
	if x := runShipped(t, p, nil, `{"runId":"r-1"}`); x.Error != "Slipway.RunFailed" {
		t.Errorf("after an orderly failure: %s", summary(x))
	}
	p = &planner{action: "next", name: "Slipway.LockLost", until: time.Hour, responses: map[string][]string{"open": {successor}}}
	if x := runShipped(t, p, nil, `{"runId":"r-1"}`); x.Error != "States.TaskFailed" || !strings.Contains(x.Cause, "Slipway.LockLost") {
		t.Errorf("after a death: %s", summary(x))
	}
}

func TestAFailStateReadsItsErrorAndCauseFromItsInput(t *testing.T) {
	for input, want := range map[string]string{
		`{"e":"Broken","c":"why"}`: "FAILED Broken why", `{"e":"Broken","c":null}`: "FAILED States.Runtime", `{"c":"why"}`: "FAILED States.Runtime",
	} {
		if x, _ := execute(t, one(`{"Type":"Fail","ErrorPath":"$.e","CausePath":"$.c"}`), input, nil); !strings.HasPrefix(summary(x), want) {
			t.Errorf("%s: got %s, want the prefix %q", input, summary(x), want)
		}
	}
}

func TestChoicesOnStrings(t *testing.T) {
	for _, c := range []struct {
		rule, value string
		holds       bool
	}{
		{`"IsString":true`, `""`, true},
		{`"IsString":true`, `null`, false},
		{`"IsString":false`, `1`, true},
		{`"StringMatches":"*a.b*"`, `"x\na.b"`, true},
		{`"StringMatches":"*a.b*"`, `"axb"`, false},
		{`"StringMatches":"a*"`, `"ba"`, false},
		{`"StringMatches":"a\\*"`, `"a*"`, true},
		{`"StringMatches":"a\\*"`, `"ab"`, false},
		{`"StringMatches":"a\\\\*"`, `"a\\b"`, true},
		{`"StringMatches":"*"`, `1`, false},
	} {
		x, _ := execute(t, `{"StartAt":"S","States":{"S":{"Type":"Choice","Choices":[{"Variable":"$.a",`+c.rule+`,"Next":"Yes"}],"Default":"No"},`+
			`"Yes":{"Type":"Succeed"},"No":{"Type":"Fail"}}}`, `{"a":`+c.value+`}`, nil)
		if strings.HasPrefix(summary(x), "SUCCEEDED") != c.holds {
			t.Errorf("%s of %s: %s", c.rule, c.value, summary(x))
		}
	}
}
