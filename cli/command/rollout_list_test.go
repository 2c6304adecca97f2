package command

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/rollout/board"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// fixedBoard responds to the query for the board.
type fixedBoard struct {
	plane.RolloutQueries
	board board.Board
	err   error
}

func (f fixedBoard) Board(context.Context) (board.Board, error) { return f.board, f.err }

// clientWithBoard returns a client whose board has the given activity, or fails with err. The client prints to out.
func clientWithBoard(out *strings.Builder, a board.Activity, err error) rolloutClient {
	queries := fixedBoard{err: err}
	if err == nil {
		app := board.App{Cells: []board.Cell{{Activity: []board.Activity{a}}}}
		queries.board.Tables = []board.Table{{Environments: []string{"production"}, Apps: []board.App{app}}}
	}
	to := views.Stream{Writer: out}
	return rolloutClient{plane: rolloutsOfTeams{capabilities: plane.Capabilities{RolloutQueries: queries}}, streams: &views.Streams{Out: to, Err: to}, clock: clock.Real{}}
}

func TestACallerWithoutARuleGetsTheListOfRolloutsWithoutTheBoard(t *testing.T) {
	var out strings.Builder
	client := clientWithBoard(&out, board.Activity{}, errors.New("no rule is for you"))

	read := func() (board.Board, error) { return client.plane.Capabilities().RolloutQueries.Board(t.Context()) }
	client.printBoard([]eventlog.Listed{{Summary: eventlog.Summary{ID: "270104114800008820"}}}, read)

	for _, want := range []string{"270104114800008820", "no rule is for you"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the output lacks %q:\n%s", want, &out)
		}
	}
}

// waitingPlane is a control plane that responds to each query with the warnings of a waiting run.
type waitingPlane struct {
	plane.Plane
	plane.Queries
	warnings diag.Diagnostics
}

func (p waitingPlane) Capabilities() plane.Capabilities { return plane.Capabilities{Queries: p} }

func (p waitingPlane) View(context.Context, stackview.Query) (stackview.Response, error) {
	return stackview.Response{Warnings: p.warnings}, nil
}

func TestAShownRolloutAdvisesNoApprovalDuringAFreeze(t *testing.T) {
	for code, frozen := range map[string]bool{codes.StalePlan: false, codes.ApprovalFrozen: true} {
		r := views.NewRolloutDocument("r9")
		r.RunWait = &eventlog.RunWait{RunID: "r1", For: runlog.ForApproval, Reason: "an approver can run `slipway runs approve r1`"}

		rolloutClient{plane: waitingPlane{warnings: diag.Diagnostics{{Code: code, Summary: "a warning"}}}}.noteFreeze(t.Context(), r)

		if advises := strings.Contains(r.RunWaitSentence().Plain, "runs approve"); advises == frozen {
			t.Errorf("with the warning %s, the advice is %q", code, r.RunWaitSentence())
		}
	}
}
