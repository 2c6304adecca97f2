package controlplane

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// ActionStartRollout is the action with which the planner asks the rollout function to start the rollout of an upload.
const ActionStartRollout = "start"

// rolloutFunction is the planner's client of the rollout function.
type rolloutFunction struct {
	client *lambda.Client
	name   string
}

// start is run.Engine.StartRollout. The payload has only the run's ID.
func (f rolloutFunction) start(ctx context.Context, runID string) (started run.RolloutStart, _ error) {
	payload := fmt.Appendf(nil, `{"action":%q,"runId":%q}`, ActionStartRollout, runID)
	out, err := f.client.Invoke(ctx, &lambda.InvokeInput{FunctionName: &f.name, Payload: payload})
	if err != nil {
		return started, fmt.Errorf("invoking %s: %w", f.name, err)
	}
	if out.FunctionError != nil {
		return started, f.failure(out.Payload)
	}

	if err := json.Unmarshal(out.Payload, &started); err != nil {
		return started, fmt.Errorf("reading the response of %s: %w", f.name, err)
	}
	return started, nil
}

// failure returns the planner's error for a failed invocation. The state machine repeats a transient failure for hours, and any other only
// a few times, so that an archive which crashes the function does not hold up the uploads after it.
func (f rolloutFunction) failure(payload []byte) error {
	var failed struct{ ErrorType, ErrorMessage string }
	_ = json.Unmarshal(payload, &failed) // A payload of another form counts as a crash.

	name := run.ErrorRejected
	if failed.ErrorType == run.ErrorUnavailable || failed.ErrorType == run.ErrorThrottled {
		name = failed.ErrorType
	}
	return &run.HandlerError{Name: name, Err: fmt.Errorf("%s has failed with %s: %s", f.name, failed.ErrorType, texts.Clip(failed.ErrorMessage, maxMessage))}
}
