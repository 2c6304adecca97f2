package asl_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/asl"
)

// These tests cover recorded behaviour of Step Functions that its documentation omits or contradicts. The recordings are from
// github.com/aws/aws-emulator-evaluation-suite.

const inS = "FAILED States.Runtime An error occurred while executing the state 'S' (entered at the event id #2). "

// thenLast returns a machine with two states: the given state, named S, followed by a final state.
func thenLast(state string) string {
	return `{"StartAt":"S","States":{"S":{` + state + `,"Next":"Last"},"Last":{"Type":"Succeed"}}}`
}

func TestAnExecutionEndsAsInStepFunctions(t *testing.T) {
	service := func(code string) string {
		return " (Service: AWSStepFunctions; Status Code: 400; Error Code: " + code + "; Request ID: ID; Proxy: null)"
	}
	startOf := func(machine string) string {
		return thenLast(`"Type":"Task","Resource":"arn:aws:states:::states:startExecution","Parameters":{"StateMachineArn":"` + machine + `"}`)
	}
	const failing = `{"T":{"Type":"Fail","Error":"Broken","Cause":"why"}}`
	long := strings.Repeat("n", 300)
	for _, test := range []struct {
		name, definition, input string
		f                       functions
		want                    string
	}{
		{"a start of a machine that is gone", startOf(childARN), `{}`, nil,
			"FAILED StepFunctions.StateMachineDoesNotExistException State Machine Does Not Exist: '" + childARN + "'" + service("StateMachineDoesNotExist")},
		{"a start of what is no ARN", startOf("web"), `{}`, nil,
			"FAILED StepFunctions.InvalidArnException Invalid Arn: 'Invalid ARN prefix: web'" + service("InvalidArn")},

		{"a function's error without a type", invoking(), `{}`, functions{"f": fails("", "lost")},
			`FAILED Lambda.Unknown The cause could not be determined because Lambda did not return an error type. Returned payload: {"errorMessage":"lost"}`},
		{"parameters that are too large", thenLast(task(`"FunctionName":"f","Payload":{"a.$":"$","b.$":"$"}`)), `"` + strings.Repeat("x", limit/2) + `"`, functions{"f": echo},
			"FAILED States.DataLimitExceeded The state/task 'S' provided parameters with a size exceeding the maximum number of bytes service limit."},
		{"a path of ResultSelector to nothing", thenLast(task(f, `"ResultSelector":{"n.$":"$.Payload.n"}`)), `{}`, functions{"f": returns(`{"m":1}`)},
			inS + `The JSONPath '$.Payload.n' specified for the field 'n.$' could not be found in the input '{"ExecutedVersion":"$LATEST","Payload":{"m":1},"StatusCode":200}'`},

		{"items that are no array", thenLast(mapOver(failing, `"ItemsPath":"$.n"`)), `{"n":3}`, nil,
			`FAILED States.Runtime Reference path "$.n" must point to array.`},
		{"items of the context object", thenLast(mapOver(`{"T":{"Type":"Succeed"}}`, `"InputPath":null,"ItemsPath":"$$.Execution.Input.list"`)), `{"list":[4,5]}`, nil, `SUCCEEDED [4,5]`},
		{"a path of ItemSelector to nothing", thenLast(mapOver(failing, `"ItemSelector":{"n.$":"$$.Map.Item.Value.n"}`)), `[{"m":1}]`, nil,
			inS + `The JSONPath '$$.Map.Item.Value.n' specified for the field 'n.$' could not be found in the input '{"Execution":{"Id":"arn:aws:states:eu-west-1:111122223333:execution:machine:x","Input":[{"m":1}],"Name":"x",` +
				`"StartTime":"2026-03-01T12:00:00.000Z"},"Map":{"Item":{"Index":0,"Value":{"m":1}}},"State":{"EnteredTime":"2026-03-01T12:00:00.000Z","Name":"S","RetryCount":0},"StateMachine":{"Id":"` + machineARN + `","Name":"machine"}}'`},
		{"a Choice without a match, in a Map that catches all", thenLast(mapOver(`{"T":{"Type":"Choice","Choices":[{"Variable":"$","NumericEquals":1,"Next":"U"}]},"U":{"Type":"Succeed"}}`, `"Catch":[{"ErrorEquals":["States.ALL"],"Next":"Last"}]`)), `[2]`, nil,
			"FAILED States.Runtime An error occurred while executing the state 'T' (entered at the event id #5). Failed to transition out of the state. The state does not point to a next state."},
		{"a Choice without a match", `{"StartAt":"S","States":{"S":{"Type":"Choice","Choices":[{"Variable":"$","NumericEquals":1,"Next":"T"}]},"T":{"Type":"Succeed"}}}`, `2`, nil,
			inS + "Failed to transition out of the state. The state does not point to a next state."},
		{"States.Runtime that a Catch names", thenLast(mapOver(`{"T":{"Type":"Pass","InputPath":"$.none","End":true}}`, `"Catch":[{"ErrorEquals":["States.Runtime"],"Next":"Last"}]`)), `[{}]`, nil,
			"FAILED States.Runtime An error occurred while executing the state 'T' (entered at the event id #5). Invalid path '$.none' : No results for path: $['none']"},

		{"a ResultPath through an array", thenLast(`"Type":"Pass","ResultPath":"$.a.b"`), `[7]`, nil, `FAILED States.ReferencePathConflict Unable to apply step "a" to input [7]`},
		{"a Catch's ResultPath through an array", thenLast(mapOver(failing, `"Catch":[{"ErrorEquals":["Broken"],"ResultPath":"$.a.b","Next":"Last"}]`)), `[7]`, nil,
			`FAILED States.ReferencePathConflict Unable to apply step "a" to input [7]`},
		{"a long name of an error", one(`{"Type":"Fail","Error":"` + long + `"}`), `{}`, nil, "FAILED " + long[:253] + "..."},

		{"a SecondsPath to nothing", thenLast(`"Type":"Wait","SecondsPath":"$.a.b"`), `{"a":null}`, nil, inS + "The SecondsPath parameter does not reference an input value: $.a.b"},
		{"a SecondsPath to text", thenLast(`"Type":"Wait","SecondsPath":"$"`), `"1609437600"`, nil, `SUCCEEDED "1609437600"`},
		{"a Wait's OutputPath to nothing", thenLast(`"Type":"Wait","Seconds":9,"OutputPath":"$.a"`), `{}`, nil, inS + "Invalid path '$.a' : No results for path: $['a']"},
	} {
		t.Run(test.name, func(t *testing.T) {
			x, events := execute(t, test.definition, test.input, test.f)
			if got := summary(x); got != test.want {
				t.Errorf("got  %.600s\nwant %.600s", got, test.want)
			}
			if strings.Contains(x.Cause, "provided parameters") && count(events, asl.TaskScheduled) > 0 {
				t.Error("the task was scheduled")
			}
			if strings.Contains(test.definition, `"Seconds":9`) && x.StoppedAt.Sub(start) != 9*time.Second {
				t.Errorf("it failed after %s", x.StoppedAt.Sub(start))
			}
		})
	}
}

func TestALongCauseIsCutAndStillCaught(t *testing.T) {
	for name, letter := range map[string]string{"letters of one byte": "x", "letters of two bytes": "é"} {
		x, _ := execute(t, invoking(caught("Huge")), `{}`, functions{"f": fails("Huge", strings.Repeat(letter, 300*1024))})
		var out struct{ Caught struct{ Error, Cause string } }
		if err := json.Unmarshal(x.Output, &out); err != nil {
			t.Fatalf("%s: got %.200s, want JSON output", name, summary(x))
		}
		cause := out.Caught.Cause
		if n := len(cause); n > 32768 || n < 32768-1 || !strings.HasPrefix(cause, `{"errorMessage":"`+letter) || !strings.HasSuffix(cause, letter+"...") {
			t.Errorf("%s: %d bytes, from %.30s to %s", name, n, cause, cause[n-8:])
		}
	}
}

// The metadata that Step Functions adds to a response counts towards the size of a state's output.
func TestServiceResponsesIncludeRequestMetadata(t *testing.T) {
	type response struct {
		ExecutionArn, ExecutedVersion string
		SdkHTTPMetadata               struct {
			HTTPStatusCode int                 `json:"HttpStatusCode"`
			HTTPHeaders    map[string]string   `json:"HttpHeaders"`
			AllHTTPHeaders map[string][]string `json:"AllHttpHeaders"`
		} `json:"SdkHttpMetadata"`
		SdkResponseMetadata struct{ RequestID string }
	}
	ids := map[string]bool{}
	for name, definition := range map[string]string{
		"a function":             one(`{` + task(f) + `,"End":true}`),
		"a start without a wait": startingChild("startExecution", ``),
	} {
		e := newExecutor(t, functions{"f": returns(`{"a":1}`)}, map[string]*asl.Machine{machineARN: mustLoad(t, definition), childARN: mustLoad(t, one(`{"Type":"Succeed"}`))})
		var a response
		if err := json.Unmarshal(outcome(t, e, machineARN, name[2:4], `{}`).Output, &a); err != nil {
			t.Fatal(err)
		}
		id := a.SdkResponseMetadata.RequestID
		http := a.SdkHTTPMetadata
		if (a.ExecutionArn == "") == (a.ExecutedVersion == "") || http.HTTPStatusCode != 200 || len(id) != 36 || ids[id] ||
			http.HTTPHeaders["x-amzn-RequestId"] != id || len(http.HTTPHeaders) != len(http.AllHTTPHeaders) || http.AllHTTPHeaders["Date"][0] != "Sun, 01 Mar 2026 12:00:00 GMT" {
			t.Errorf("%s: got %+v, want status 200, a unique request ID and matching headers", name, a)
		}
		ids[id] = true
	}
}

func TestAPIErrorsAreWordedAsInStepFunctions(t *testing.T) {
	e := newExecutor(t, nil, map[string]*asl.Machine{machineARN: mustLoad(t, one(`{"Type":"Succeed"}`))})
	refused := func(what string, err error, want string) {
		t.Helper()
		if err == nil || err.Error() != want {
			t.Errorf("%s: %v\nwant %s", what, err, want)
		}
	}
	_, err := e.Start(t.Context(), machineARN, "a:b", nil)
	refused("a name", err, "InvalidName: Invalid Name: 'a:b'")
	_, err = e.Start(t.Context(), strings.Replace(machineARN, "stateMachine", "activity", 1), "a", nil)
	refused("another ARN", err, "InvalidArn: Invalid Arn: 'Resource type not valid in this context: activity'")
}

func TestAStopWithTooLongAReasonIsRefused(t *testing.T) {
	g := newGate()
	e := newExecutor(t, functions{"f": g.invoke}, map[string]*asl.Machine{machineARN: mustLoad(t, invoking())})
	defer close(g.open)
	x := begin(t, e, machineARN, "x", "")
	const constraint = "ValidationException: 1 validation error detected: Value at '"
	for _, test := range []struct{ name, cause, want string }{
		{strings.Repeat("é", 257), "", constraint + "error' failed to satisfy constraint: Member must have length less than or equal to 256"},
		{"", strings.Repeat("é", 32769), constraint + "cause' failed to satisfy constraint: Member must have length less than or equal to 32768"},
	} {
		if _, err := e.Stop(t.Context(), x.ARN, test.name, test.cause); err == nil || err.Error() != test.want {
			t.Errorf("%v, want %s", err, test.want)
		}
	}
	if x, err := e.Describe(t.Context(), x.ARN); err != nil || x.Status != asl.StatusRunning {
		t.Errorf("after the refusals: %s, %v", summary(x), err)
	}
	name, cause := strings.Repeat("é", 256), strings.Repeat("é", 32768)
	if x, err := e.Stop(t.Context(), x.ARN, name, cause); err != nil || x.Status != asl.StatusAborted || x.Error != name || x.Cause != cause {
		t.Errorf("at the limits: %.100s, %v", summary(x), err)
	}
}
