package console

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

func TestTheListOfRunsSaysThatAKilledDeployIsInterrupted(t *testing.T) {
	w := newWorld(t, false)
	killed := runlog.Header{RunID: "killed", Root: "killed", Kind: runlog.KindDeployment, Command: runlog.CommandDeploy, Status: runlog.StatusOpen, CreatedAt: time.Now()}
	if _, err := w.log.CreateRun(t.Context(), killed); err != nil {
		t.Fatal(err)
	}
	w.server.can.Dead = func(context.Context) ([]runlog.Header, error) { return []runlog.Header{killed}, nil }

	runs := get[struct{ Runs []heading }](w, "/api/runs").Runs

	if got := runs[slices.IndexFunc(runs, func(h heading) bool { return h.ID == "killed" })].Standing; got != standing.Interrupted {
		t.Errorf("the run is %s", got)
	}
}

func TestAPausedRolloutNeedsAttention(t *testing.T) {
	w := newWorld(t, false)
	started := eventlog.Event{Number: 1, Type: eventlog.Started, Time: time.Now()}
	if err := (eventlog.Log{Store: &w.log}).Append(t.Context(), "7", started); err != nil {
		t.Fatal(err)
	}
	w.server.can.RolloutPaused = func(context.Context, string) (bool, error) { return true, nil }

	r := get[[]listedRollout](w, "/api/rollouts")[0]

	if r.Standing != standing.Paused {
		t.Errorf("the rollout is %s", r.Standing)
	}
	if r.Attention == nil || !strings.Contains(r.Attention.Text, "`slipway runs watch 7`") {
		t.Errorf("its concern is %+v", r.Attention)
	}
}
