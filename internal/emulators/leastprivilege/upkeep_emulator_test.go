//go:build emulators

package leastprivilege

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/controlplane"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/state/retention"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// runMaintenance acts as a caller who prunes events, lists versions, and pushes a state with an additional resource. It then runs the janitor's
// scheduled actions.
func (w *world) runMaintenance() {
	w.Helper()
	w.put(stateBucket, layout.PolicyKey, []byte(`{"version":1,"rules":[{"principals":["*"],"stacks":["web","api"],"commands":["drift","events-prune","state-push","state-versions"],"options":["force"]}]}`))
	all := func(s *run.Submission) {
		s.Options = request.Options{Task: &request.Task{Input: []byte(`{"stack":"web"}`)}}
	}
	w.want(w.byCaller(tasks.EventsPrune, "", w.synthesized(app(w.T, "1")), all), runlog.ResultSucceeded, "the pruning")
	versions := func(s *run.Submission) {
		s.Options = request.Options{Task: &request.Task{Input: []byte(`{"stack":"web","limit":2}`)}}
	}
	w.want(w.byCaller(tasks.StateVersions, "", w.synthesized(app(w.T, "1")), versions), runlog.ResultSucceeded, "the listing of versions")
	push := func(s *run.Submission) {
		s.Options = request.Options{Force: true, Task: &request.Task{DryRun: true, Input: []byte(`{"stack":"api","record":{"version":8,"stackName":"api",
			"resources":{"Logs":{"physicalId":"logs","resourceType":"AWS::Logs::LogGroup","properties":{}}}}}`)}}
	}
	w.want(w.byCaller(tasks.StatePush, "", w.synthesized(app(w.T, "1")), push), runlog.ResultSucceeded, "the push")

	env, then := w.env, time.Now().AddDate(-1, 0, 0)
	env.JournalRetention = retention.MinAge
	janitor, id := controlplane.New(w.config("janitor"), env, nil), run.NewRunID(then)
	_, err := janitor.Engine.Log.CreateRun(w.Context(), runlog.Header{RunID: id, Root: id, Kind: runlog.KindDeployment, Status: runlog.StatusClosed, CreatedAt: then, FinishedAt: then})
	w.must(err)
	answer, err := janitor.Janitor(w.Context(), []byte(`{"action":"gc"}`))
	w.must(err)
	if _, err := janitor.Engine.Log.Header(w.Context(), id); !errors.Is(err, runlog.ErrNotFound) || string(answer) != `{"runs":1}` {
		w.Errorf("the janitor has answered %s, and of the old run is said: %v", answer, err)
	}
	// This error is expected, because the state machines run in this process and don't exist in the emulator.
	if _, err := janitor.Janitor(w.Context(), []byte(`{"action":"drift"}`)); !strings.Contains(fmt.Sprint(err), "StateMachineDoesNotExist") {
		w.Errorf("the janitor has not come to start a look for drift: %v", err)
	}
	w.rules("")
}
