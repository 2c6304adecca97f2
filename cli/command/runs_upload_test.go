package command

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// inboxFake is a control plane whose list of runs is empty at first.
type inboxFake struct {
	*fakePlane
	log *laggingLog
}

func (f inboxFake) Log() runlog.Store { return f.log }

func (f inboxFake) Capabilities() plane.Capabilities {
	return plane.Capabilities{Rollouts: idleRollouts{}}
}

type idleRollouts struct{ plane.Rollouts }

func (idleRollouts) Attend(context.Context, string) (bool, error) { return false, nil }

type laggingLog struct {
	runlog.Store
	lists int
}

func (l *laggingLog) ListRuns(ctx context.Context, f runlog.Filter) ([]runlog.Header, error) {
	if l.lists++; l.lists < 3 {
		return nil, nil
	}
	return l.Store.ListRuns(ctx, f)
}

func TestWatchFindsAnUploadByItsVersionAndFollowsItsRollout(t *testing.T) {
	const rolloutID = "270102080404123456"
	began := time.Date(2027, 1, 2, 8, 4, 4, 0, time.UTC)
	of := func(version string) *runlog.Uploader { return &runlog.Uploader{Version: version} }
	log := &memory.RunLog{}
	for i, h := range []runlog.Header{
		{RunID: "flow", Result: runlog.ResultSucceeded, Audit: &runlog.Audit{Uploader: of("v1"), Flow: "flow.yaml", StartedRollout: rolloutID}},
		{RunID: "step", Result: runlog.ResultSucceeded, Audit: &runlog.Audit{Uploader: of("v1"), Rollout: rolloutID}},
		{RunID: "repeat", Result: runlog.ResultPartial, Audit: &runlog.Audit{Uploader: of("v1")}},
		{RunID: "broken", Result: runlog.ResultFailed, Audit: &runlog.Audit{Uploader: of("v2"), Flow: "flow.yaml"}, Failure: &runlog.Failure{Code: "invalid_flow", Summary: "it has a mistake"}},
	} {
		h.Root = h.RunID
		h.Kind = runlog.KindDeployment
		h.Command = runlog.CommandDeploy
		h.Status = runlog.StatusClosed
		h.CreatedAt = began.Add(time.Duration(i) * time.Second)
		if _, err := log.CreateRun(t.Context(), h); err != nil {
			t.Fatal(err)
		}
	}
	err := eventlog.Log{Store: log}.Append(t.Context(), rolloutID,
		eventlog.Event{Number: 1, Type: eventlog.Started, Time: began}, eventlog.Event{Number: 2, Type: eventlog.Ended, Time: began, Result: "FAILED"})
	if err != nil {
		t.Fatal(err)
	}

	for name, c := range map[string]struct {
		args []string
		code int
		want string
	}{
		"the rollout decides the exit code": {[]string{"--object-version", "v1"}, ExitFailed, "Rollout " + rolloutID + ": FAILED"},
		"the JSON is the rollout's":         {[]string{"--object-version", "v1", "--json"}, ExitFailed, `"id": "` + rolloutID + `"`},
		"the run's ID leads there too":      {[]string{"flow"}, ExitFailed, "Run flow has started rollout " + rolloutID},
		"a refusal has its cause":           {[]string{"--object-version", "v2"}, ExitFailed, "it has a mistake"},
		"the wait has an end":               {[]string{"--object-version", "v3"}, ExitFailed, "no recent run is for the upload"},
		"a failed upload has no version":    {[]string{"--object-version", ""}, ExitFailed, "--object-version can't be"},
		"it takes no run beside it":         {[]string{"--object-version", "v1", "flow"}, ExitFailed, "takes the place of a RUN"},
	} {
		t.Run(name, func(t *testing.T) {
			p := inboxFake{fakePlane: &fakePlane{}, log: &laggingLog{Store: log}}

			code, output := executeOn(t, p, append([]string{"runs", "watch"}, c.args...)...)

			if code != c.code {
				t.Errorf("the exit code is %d, want %d", code, c.code)
			}
			if !strings.Contains(output, c.want) {
				t.Errorf("the output lacks %q: %s", c.want, output)
			}
		})
	}
}
