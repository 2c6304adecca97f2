package controlplane

import (
	"context"
	"encoding/json"
	"slices"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/eventbridge"

	"github.com/slipway-cdk/slipway/pkg/runlog"
)

func TestABusIsToldWhenRunsBeginAndEnd(t *testing.T) {
	var told []string
	calls := 0
	b := bus{name: "team", put: func(_ context.Context, in *eventbridge.PutEventsInput, _ ...func(*eventbridge.Options)) (*eventbridge.PutEventsOutput, error) {
		if calls++; calls == 2 {
			return &eventbridge.PutEventsOutput{FailedEntryCount: 1}, nil
		}
		var e runlog.Event
		entry := in.Entries[0]
		err := json.Unmarshal([]byte(*entry.Detail), &e)
		told = append(told, *entry.EventBusName+" "+*entry.Source+" "+*entry.DetailType+" "+e.Stack+string(e.Result))
		return &eventbridge.PutEventsOutput{}, err
	}}
	b.notify(t.Context(), []runlog.Event{
		{Type: runlog.RunFinished, Command: runlog.CommandPlan},
		{Type: runlog.RunStarted, Command: runlog.CommandDeploy, Stack: `"Web"`},
		{Type: runlog.Planned, Command: runlog.CommandDeploy},
		{Type: runlog.RunFinished, Command: runlog.CommandDeploy, Result: runlog.ResultFailed},
	})
	if want := []string{`team slipway Run Started "Web"`, "team slipway Run Finished FAILED"}; !slices.Equal(told, want) {
		t.Errorf("%q, want %q", told, want)
	}
}
