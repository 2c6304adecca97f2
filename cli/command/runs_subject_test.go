package command

import (
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// backendWith returns a backend whose run log has these runs, and rollouts with these IDs that have started at the zero time.
func backendWith(t *testing.T, c plane.Capabilities, rollouts []string, runs ...runlog.Header) *backend {
	log := &memory.RunLog{}
	for _, id := range rollouts {
		if err := (eventlog.Log{Store: log}).Append(t.Context(), id, eventlog.Event{Number: 1, Type: eventlog.Started, Sequence: id}); err != nil {
			t.Fatal(err)
		}
	}
	for i, h := range runs {
		h.CreatedAt = time.Date(2026, 5, 4, 0, i, 0, 0, time.UTC)
		if _, err := log.CreateRun(t.Context(), h); err != nil {
			t.Fatal(err)
		}
	}

	inv := newInvocation(&Environment{Clock: clock.Real{}})
	inv.cmd = &cobra.Command{}
	return &backend{invocation: inv, plane: rolloutsOfTeams{log: log, capabilities: c}, selector: &locate.Selector{}}
}

func TestAmbiguousDigitsGetTheCandidates(t *testing.T) {
	const older, newer, run = "261226040701000845", "261226040905878845", "20261226T040550298Z-0c000845"
	b := backendWith(t, plane.Capabilities{}, []string{older, newer}, runlog.Header{RunID: run, Root: run, Command: runlog.CommandDeploy})

	for word, want := range map[string]string{
		"845":    "845 matches 3 runs or rollouts: " + newer + ", " + older + ", " + run,
		"000845": "000845 matches 2 runs or rollouts: " + older + ", " + run,
		"…845":   "845 matches 2 rollouts: " + newer + ", " + older,
	} {
		if _, err := b.findSubject(t.Context(), word, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got the error %v, want %q", word, err, want)
		}
	}
}

func TestCancelLatestTakesTheCallersNewestRunInProgress(t *testing.T) {
	deploy := func(id, root string, status runlog.Status, by runlog.Audit) runlog.Header {
		return runlog.Header{RunID: id, Root: root, Command: runlog.CommandDeploy, Status: status, Audit: &by}
	}
	ann := runlog.Audit{Principal: "AROAWEB:ann"}
	runs := []runlog.Header{
		deploy("older", "older", runlog.StatusOpen, ann),
		deploy("own", "own", runlog.StatusOpen, ann),
		deploy("part", "own", runlog.StatusOpen, ann),
		deploy("ended", "ended", runlog.StatusClosed, ann),
		deploy("step", "step", runlog.StatusOpen, runlog.Audit{Principal: ann.Principal, Rollout: "7"}),
		deploy("foreign", "foreign", runlog.StatusOpen, runlog.Audit{Principal: "AROAPAY:pat"}),
		{RunID: "plan", Root: "plan", Command: runlog.CommandPlan, Status: runlog.StatusOpen, Audit: &ann},
	}

	for principal, want := range map[string]string{"AROAWEB:bob": "own", "AROAPAY:pat": "foreign", "AROANEW:eve": "", "": "foreign"} {
		b := backendWith(t, plane.Capabilities{Principal: principal}, nil, runs...)

		got, err := b.findSubject(t.Context(), "latest", latestInProgress.find)

		if got.run != want {
			t.Errorf("%q gets the run %q, want %q", principal, got.run, want)
		}
		if (err != nil) != (want == "") {
			t.Errorf("%q gets the error %v", principal, err)
		}
	}
}
