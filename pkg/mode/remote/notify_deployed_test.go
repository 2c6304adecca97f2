package remote_test

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/controlplane/notify"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// notifications returns what the bus and the topic get for the events of all runs so far.
func (w *world) notifications() (events []map[string]any, messages []string) {
	w.Helper()
	n := notify.Notifier{Bus: "bus", Topic: "topic", Runs: w.plane.Log(), Objects: w.plane.Engine.Objects, Clock: clock.Real{}}
	n.PutEvents = func(_ context.Context, in *eventbridge.PutEventsInput, _ ...func(*eventbridge.Options)) (*eventbridge.PutEventsOutput, error) {
		var detail any
		if err := json.Unmarshal([]byte(*in.Entries[0].Detail), &detail); err != nil {
			w.Errorf("the detail of an event is not JSON: %v", err)
		}
		events = append(events, map[string]any{"source": *in.Entries[0].Source, "detail-type": *in.Entries[0].DetailType, "detail": detail})
		return &eventbridge.PutEventsOutput{}, nil
	}
	n.Publish = func(_ context.Context, in *sns.PublishInput, _ ...func(*sns.Options)) (*sns.PublishOutput, error) {
		messages = append(messages, *in.Subject+"\n"+*in.Message)
		return &sns.PublishOutput{}, nil
	}

	runs, err := w.plane.Log().ListRuns(w.ctx, runlog.Filter{})
	if err != nil {
		w.Fatal(err)
	}
	for _, h := range runs {
		n.RunEvents(w.ctx, slices.DeleteFunc(w.events(h.RunID), func(e runlog.Event) bool { return e.RunID != h.RunID }))
	}
	return events, messages
}

// selects evaluates an event pattern that has only exact values.
func selects(pattern, value any) bool {
	fields, isObject := pattern.(map[string]any)
	if !isObject {
		return slices.Contains(pattern.([]any), value)
	}
	for key, inner := range fields {
		if !selects(inner, spec.Members(value)[key]) {
			return false
		}
	}
	return true
}

func TestThePatternOfTheManualSelectsEachSuccessfulDeployOnce(t *testing.T) {
	page, err := os.ReadFile(filepath.Join(testfiles.Root(t), "docs", "control-plane", "notifications.md"))
	if err != nil {
		t.Fatal(err)
	}
	_, block, _ := strings.Cut(string(page), "each successful deploy")
	_, block, _ = strings.Cut(block, "```json\n")
	block, _, _ = strings.Cut(block, "```")
	var pattern any
	if err := json.Unmarshal([]byte(block), &pattern); err != nil {
		t.Fatal(err)
	}

	w := newWorld(t)
	submit := func(files map[string]string, sub run.Submission, want runlog.Result) string {
		asm := w.synthesized(files)
		id, err := w.as(ann).Submit(w.ctx, asm, asm.Stacks, sub)
		if err != nil {
			t.Fatal(err)
		}
		if h := w.header(id); h.Result != want {
			t.Fatalf("the %s has ended as %s: %v", sub.Command, h.Result, h.Diagnostics)
		}
		return id
	}
	broken := webApp()
	broken["web.template.json"] = `{"Resources": {"A": {"Type": "AWS::SQS::Queue", "DependsOn": "Missing"}}}`
	deploy := run.Submission{Command: runlog.CommandDeploy}

	submit(webApp(), run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy}, runlog.ResultSucceeded)
	submit(webApp(), run.Submission{Command: runlog.CommandDeploy, Options: request.Options{AssetsOnly: true}}, runlog.ResultSucceeded)
	want := []any{submit(webApp(), deploy, runlog.ResultSucceeded)}
	submit(broken, deploy, runlog.ResultFailed)
	submit(webApp(), run.Submission{Command: runlog.CommandDestroy}, runlog.ResultSucceeded)

	var got []any
	events, _ := w.notifications()
	for _, e := range events {
		if selects(pattern, e) {
			got = append(got, spec.Members(e, "detail")["runId"])
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("the pattern selects the runs %v among %d events, want %v", got, len(events), want)
	}
}
