package views

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestTheListOfRunsFitsItsTerminal(t *testing.T) {
	entry := func(command runlog.Command, region string, audit runlog.Audit) RunEntry {
		audit.Name = "ann@laptop"
		e := NewRunEntry(runlog.Header{
			RunID: "20261129T213124236Z-9d519276", Command: command, Status: runlog.StatusClosed, Result: runlog.ResultSucceeded,
			CreatedAt: at(0), StartedAt: at(0), FinishedAt: at(12), Counts: runlog.Counts{Updated: 1}, Audit: &audit,
		})
		e.AddStack(addrs.StackRef{Account: "111111111111", Region: region, Name: "shop"})
		return e
	}
	list := []RunEntry{
		entry(runlog.CommandDeploy, "eu-west-1", runlog.Audit{Commit: strings.Repeat("4f2a9c1d", 5) + "-dirty"}),
		entry("state-rm", "us-east-1", runlog.Audit{Options: []string{"dryRun"}}),
	}
	var all strings.Builder
	for _, width := range []int{0, 110, 80} {
		to := Stream{Writer: &all, Terminal: width > 0, Size: func() (int, int) { return width, 24 }}
		(&Streams{Out: to}).RunTable(list)
	}
	golden.Check(t, "testdata/runs.golden", all.String())
}

func TestAListShowsTheChangesAndTheMessageOfARequest(t *testing.T) {
	var out strings.Builder
	s := &Streams{Out: Stream{Writer: &out}, Err: Stream{Writer: &out}}
	const message = "INC-12:\nraise the timeout"

	s.RunTable([]RunEntry{NewRunEntry(runlog.Header{
		RunID: "run", Command: runlog.CommandDeploy, Status: runlog.StatusNew, Audit: &runlog.Audit{Message: message},
		Waiting: &runlog.Waiting{For: runlog.ForApproval, ApprovalUntil: at(9), Changes: "1 to update"},
	})})
	s.WaitingRollout("7", []eventlog.Event{
		{Type: eventlog.Started, Request: message},
		{Type: eventlog.Planned, Data: rollout.Data{Environment: "staging"}, Message: "1 to create"},
		{Type: eventlog.RunStarted},
		{Type: eventlog.Planned, Data: rollout.Data{Environment: "production"}, Message: "2 to create"},
	})

	for _, want := range []string{`1 to update: "INC-12: raise the timeout"`, `(production has 2 to create: "INC-12: raise the timeout")`} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the list lacks %s:\n%s", want, &out)
		}
	}
}
