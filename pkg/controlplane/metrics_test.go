package controlplane

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestFinishedWorkIsLoggedAsMetrics(t *testing.T) {
	now := time.Date(2026, 11, 29, 21, 32, 24, 236e6, time.UTC) // a minute after the run was submitted
	const id = "20261129T213124236Z-9d519276"
	for name, c := range map[string]struct {
		payload, answer string
		want            []string // metrics with their dimension and value
	}{
		"a run that was closed":          {`{"action":"close","runId":"` + id + `"}`, `{"closed":[{"runId":"` + id + `","result":"SUCCEEDED"}]}`, []string{"Runs Result=SUCCEEDED 1", "RunDuration 60"}},
		"a run that was refused":         {`{"action":"open","runId":"` + id + `"}`, `{"kind":"REFUSED","closed":[{"runId":"` + id + `","result":"FAILED"}]}`, []string{"Runs Result=FAILED 1", "RunDuration 60"}},
		"a decision":                     {`{"action":"next","runId":"` + id + `"}`, `{"runId":"` + id + `","kind":"WAVE"}`, nil},
		"an operation that has ended":    {`{"runId":"` + id + `","op":"Queue"}`, `{"op":"Queue","status":"SUCCEEDED"}`, []string{"Operations Status=SUCCEEDED 1"}},
		"an operation that is in flight": {`{"runId":"` + id + `","op":"Queue"}`, `{"op":"Queue","status":"RUNNING"}`, nil},
		"a dead run that was settled":    {`{"action":"settle","runId":"` + id + `"}`, `{"runId":"` + id + `","settled":true}`, []string{"Settled 1"}},
		"one that is not settled yet":    {`{"action":"settle","runId":"` + id + `"}`, `{"runId":"` + id + `","seconds":3}`, nil},
		"a sweep":                        {`{"action":"sweep"}`, `{"ended":[]}`, nil},
		"a failed clean-up":              {`{"action":"sweep"}`, `{"failedCleanups":2}`, []string{"FailedPreviewCleanups 2"}},
		"a sweep that counts the queue":  {`{"action":"sweep"}`, `{"ended":[],"queued":0}`, []string{"QueuedRuns 0"}},
		"a throttled operation":          {`{"runId":"` + id + `","op":"Queue"}`, `{"op":"Queue","status":"INTENT","apiThrottled":true}`, []string{"ThrottledOperations 1"}},
		"a run id of another form":       {`{"action":"close","runId":"r"}`, `{"closed":[{"runId":"r","result":"FAILED"}]}`, []string{"Runs Result=FAILED 1"}},
	} {
		t.Run(name, func(t *testing.T) {
			var out bytes.Buffer
			f := &Function{
				Open:    func(context.Context) (*Plane, error) { return &Plane{}, nil },
				Handle:  func(*Plane, context.Context, []byte) ([]byte, error) { return []byte(c.answer), nil },
				metrics: &metrics{out: &out, plane: "slipway", now: func() time.Time { return now }},
			}
			if _, err := f.Invoke(t.Context(), []byte(c.payload)); err != nil {
				t.Fatal(err)
			}
			var got []string
			for line := range strings.Lines(out.String()) {
				got = append(got, readMetric(t, line))
			}
			if strings.Join(got, "; ") != strings.Join(c.want, "; ") {
				t.Errorf("it counts %v, want %v", got, c.want)
			}
		})
	}
}

func TestEachDeployIsCountedOnce(t *testing.T) {
	end := func(id string, command runlog.Command, result runlog.Result) runlog.Event {
		return runlog.Event{Type: runlog.RunFinished, RunID: id, Root: "top", Command: command, Result: result}
	}
	cancelled := end("top", runlog.CommandDeploy, runlog.ResultFailed)
	cancelled.Failure = &runlog.Failure{Code: codes.Cancelled, Summary: runlog.SummaryCancelled}
	published := end("top", runlog.CommandDeploy, runlog.ResultSucceeded)
	published.Audit = &runlog.Audit{Options: []string{"assetsOnly"}}
	handedOver := end("top", runlog.CommandDeploy, runlog.ResultSucceeded)
	handedOver.Audit = &runlog.Audit{Flow: "flow.yaml", StartedRollout: "270102080404123456"}
	events := []runlog.Event{
		{Type: runlog.RunStarted, RunID: "top", Root: "top", Command: runlog.CommandDeploy},
		end("stack", runlog.CommandDeploy, runlog.ResultFailed), end("top", runlog.CommandDeploy, runlog.ResultFailed),
		end("top", "drift", runlog.ResultSucceeded), end("top", runlog.CommandPlan, runlog.ResultSucceeded),
		end("top", runlog.CommandDestroy, runlog.ResultSucceeded), cancelled, published, handedOver,
	}
	var out bytes.Buffer
	f := &Function{
		Open: func(context.Context) (*Plane, error) { return &Plane{}, nil },
		Handle: func(_ *Plane, ctx context.Context, _ []byte) ([]byte, error) {
			countDeploys(ctx, events)
			return []byte("{}"), nil
		},
		metrics: &metrics{out: &out, plane: "slipway", now: func() time.Time { return time.UnixMilli(1795987944236) }},
	}
	if _, err := f.Invoke(t.Context(), []byte("{}")); err != nil {
		t.Fatal(err)
	}
	var got []string
	for line := range strings.Lines(out.String()) {
		got = append(got, readMetric(t, line))
	}
	if want := "Deploys Result=FAILED 1; Deploys Result=SUCCEEDED 1; Deploys Result=CANCELLED 1"; strings.Join(got, "; ") != want {
		t.Errorf("it counts %v, want %s", got, want)
	}
}

// readMetric reads a line as CloudWatch does, and shows it as "name dimension=value number".
func readMetric(t *testing.T, line string) string {
	t.Helper()
	var envelope struct {
		AWS struct {
			Timestamp         int64
			CloudWatchMetrics []struct {
				Namespace  string
				Dimensions [][]string
				Metrics    []struct{ Name, Unit string }
			}
		} `json:"_aws"`
	}
	var members map[string]any
	if json.Unmarshal([]byte(line), &envelope) != nil || json.Unmarshal([]byte(line), &members) != nil {
		t.Fatalf("the line is %s", line)
	}
	m := envelope.AWS.CloudWatchMetrics[0]
	if envelope.AWS.Timestamp != 1795987944236 || m.Namespace != "Slipway" || m.Dimensions[0][0] != "Plane" || members["Plane"] != "slipway" || m.Metrics[0].Unit == "" {
		t.Errorf("the line is %s", line)
	}
	shown := m.Metrics[0].Name
	for _, d := range m.Dimensions[0][1:] {
		shown += " " + d + "=" + members[d].(string)
	}
	return shown + " " + strings.TrimSuffix(string(mustJSON(t, members[m.Metrics[0].Name])), "\n")
}

func mustJSON(t *testing.T, v any) []byte {
	t.Helper()
	b, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestAFailedInvocationIsNotCounted(t *testing.T) {
	var out bytes.Buffer
	f := &Function{
		Open: func(context.Context) (*Plane, error) { return &Plane{}, nil },
		Handle: func(*Plane, context.Context, []byte) ([]byte, error) {
			return nil, &run.HandlerError{Name: run.ErrorFenced, Err: errors.New("somebody else settles it")}
		},
		metrics: &metrics{out: &out, plane: "slipway", now: time.Now},
	}
	if _, err := f.Invoke(t.Context(), []byte(`{"action":"close","runId":"r"}`)); err == nil || out.Len() != 0 {
		t.Errorf("%v: it counts %s", err, out.String())
	}
}
