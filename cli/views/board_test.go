package views

import (
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/ansi"

	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/rollout/board"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

var boardTime = time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)

func boardWith(a board.Activity) board.Board {
	app := board.App{Stacks: []string{"web"}, Cells: []board.Cell{{Activity: []board.Activity{a}}}}
	return board.Board{Tables: []board.Table{{Environments: []string{"production"}, Apps: []board.App{app}}}}
}

func boardOfTwoApps() board.Board {
	at := func(commit string, age time.Duration) []board.Running {
		return []board.Running{{Origin: board.Origin{Name: commit}, Since: boardTime.Add(-age)}}
	}
	waits := board.Activity{
		Origin: board.Origin{Rollout: "270104114800008820", Name: "40fbf61"}, Standing: standing.NeedsApproval, Text: "waits for an approval",
		Next: "slipway runs approve r1", Approval: &standing.Pending{Rollout: "270104114800008820"},
	}
	refused := board.Activity{Origin: board.Origin{Name: "35d48bc"}, Standing: standing.Refused, Text: "was refused by a freeze", Frozen: true}
	orders := []string{"OrdersData", "OrdersService"}

	return board.Board{
		Tables: []board.Table{{Environments: []string{"development", "production"}, Apps: []board.App{
			{Stacks: []string{"web-data", "web-shop"}, Cells: []board.Cell{
				{Running: at("40fbf61", 12*time.Minute)}, {Running: at("8dd4eb1", 50*time.Hour), Activity: []board.Activity{waits}},
			}},
			{Stacks: orders, Cells: []board.Cell{{Running: at("35d48bc", time.Hour)}, {Activity: []board.Activity{refused}}}},
		}}},
		Freezes: []board.Freeze{
			{
				Notice: freeze.Notice{Reason: "Year-end freeze", Until: boardTime.Add(24 * time.Hour), Current: true},
				Stacks: orders, Environments: []string{"production"},
			},
		},
	}
}

// printedBoard returns the text of a board, with its notices. A width of 0 is that of a pipe.
func printedBoard(list []eventlog.Listed, b board.Board, width int) string {
	var out strings.Builder
	to := Stream{Writer: &out, columns: width}
	(&Streams{Out: to, Err: to}).RolloutBoard(list, b, boardTime)
	return out.String()
}

func TestTheBoardHasAColumnForEachEnvironment(t *testing.T) {
	const want = `
STACKS                     development          production
web-data, web-shop         40fbf61  12 min ago  8dd4eb1  2 days ago
                                                40fbf61  waits for an approval (…008820)
OrdersData, OrdersService  35d48bc  1 h ago     35d48bc  was refused by a freeze

Freeze of OrdersData, OrdersService in production, until 2027-01-05 12:00:00Z: Year-end freeze.
Rollout 270104114800008820 of web-data, web-shop: An approver can run ` + "`slipway runs approve r1`.\n"

	if got := printedBoard(nil, boardOfTwoApps(), 0); !strings.HasSuffix(got, want) {
		t.Errorf("got:\n%s\nwant:%s", got, want)
	}
}

func TestANarrowBoardListsTheEnvironmentsBelowEachApp(t *testing.T) {
	const want = `
web-data, web-shop
  development  40fbf61  12 min ago
  production   8dd4eb1  2 days ago
               40fbf61  waits for an approval (…008820)
OrdersData, OrdersService
`
	if got := printedBoard(nil, boardOfTwoApps(), 60); !strings.Contains(got, want) {
		t.Errorf("got:\n%s\nwant:%s", got, want)
	}

	for _, width := range []int{40, 60, 80, 100} {
		for line := range strings.SplitSeq(printedBoard(nil, boardOfTwoApps(), width), "\n") {
			if ansi.StringWidth(line) > width {
				t.Errorf("the line %q is wider than %d", line, width)
			}
		}
	}
}

func TestTheListAdvisesAnApprovalOnlyIfNoFreezeWouldRefuseIt(t *testing.T) {
	wait := &eventlog.RunWait{RunID: "r1", For: runlog.ForApproval, Reason: "an approver can run `slipway runs approve r1`"}
	list := []eventlog.Listed{{Summary: eventlog.Summary{ID: "r9", RunWait: wait}}}
	own := board.Origin{Rollout: "r9"}

	for name, test := range map[string]struct {
		board board.Board
		want  int
	}{
		"the board has the advice":        {boardWith(board.Activity{Origin: own, Approval: &standing.Pending{Run: "r1"}, Next: "slipway runs approve r1"}), 1},
		"the run has begun to wait since": {boardWith(board.Activity{Origin: own, Standing: standing.Running}), 1},
		"the stack is frozen":             {boardWith(board.Activity{Origin: own, Standing: standing.NeedsApproval, Frozen: true}), 0},
		"the rollout is another team's":   {boardWith(board.Activity{Origin: board.Origin{Rollout: "r8"}, Standing: standing.Running}), 0},
	} {
		t.Run(name, func(t *testing.T) {
			got := printedBoard(list, test.board, 0)
			if n := strings.Count(got, "runs approve"); n != test.want {
				t.Errorf("the advice is printed %d times, want %d:\n%s", n, test.want, got)
			}
		})
	}
}

func TestTheListNamesARolloutsStacksAndRole(t *testing.T) {
	list := []eventlog.Listed{{
		Summary: eventlog.Summary{ID: "r9", Flow: "flow.yaml", Caller: "ci as AROAWEB:main"}, Stacks: []string{"a", "b", "c"}, Requester: "web-deploy/main",
	}}

	if got := printedBoard(list, board.Board{}, 0); !strings.Contains(got, "flow.yaml  a, b and 1 more  web-deploy/main") {
		t.Errorf("got:\n%s", got)
	}
}
