package asl_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

func TestATaskWaitsForItsToken(t *testing.T) {
	const arn = "arn:aws:states:eu-west-1:111122223333:stateMachine:waits"
	machine := mustLoad(t, one(`{"Type":"Task","Resource":"arn:aws:states:::lambda:invoke.waitForTaskToken",
		"Parameters":{"FunctionName":"f","Payload.$":"$$.Task.Token"},"TimeoutSecondsPath":"$.seconds","End":true}`))
	for name, test := range map[string]struct {
		input string
		// after is the delay before the test calls SendTaskSuccess. If it is negative, the Lambda function makes that call itself, before
		// it returns.
		after time.Duration
		want  string
	}{
		"answered by the function itself": {`{"seconds":60}`, -1, `SUCCEEDED {"yes":1}`},
		"answered in time":                {`{"seconds":60}`, 59 * time.Second, `SUCCEEDED {"yes":1}`},
		"answered too late":               {`{"seconds":60}`, 61 * time.Second, "FAILED States.Timeout"},
		"without any time":                {`{"seconds":0}`, 0, "FAILED States.Runtime"},
	} {
		t.Run(name, bubble(func(t *testing.T) {
			e := &asl.Executor{Machines: map[string]*asl.Machine{arn: machine}, Store: asl.NewMemoryStore(), Clock: clock.Real{}}
			defer e.Close() //nolint:errcheck // Close always returns nil
			token := ""
			answer := func() error { return e.SendTaskSuccess(token, []byte(`{"yes":1}`)) }
			e.Functions = functions{"f": func(_ context.Context, payload []byte) ([]byte, error) {
				token = strings.Trim(string(payload), `"`)
				if test.after < 0 {
					return nil, answer()
				}
				return nil, nil
			}}
			x := begin(t, e, arn, "x", test.input)
			synctest.Wait()
			time.Sleep(test.after)
			// The error is ignored, because some test cases expect SendTaskSuccess to be rejected. The check of the execution's outcome
			// below covers the rest.
			_ = answer()
			if x, err := e.Wait(t.Context(), x.ARN); err != nil || !strings.HasPrefix(summary(x), test.want) {
				t.Errorf("it ends as %s, %v; want %s", summary(x), err, test.want)
			}
			if refused, ok := errors.AsType[*asl.APIError](answer()); !ok || refused.Code != asl.CodeTaskTimedOut {
				t.Errorf("another answer is met with %v", refused)
			}
		}))
	}
}
