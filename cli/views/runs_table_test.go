package views

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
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
	for _, width := range []int{0, 80} {
		to := Stream{Writer: &all, Terminal: width > 0, Size: func() (int, int) { return width, 24 }}
		(&Streams{Out: to}).RunTable(list)
	}
	golden.Check(t, "testdata/runs.golden", all.String())
}
