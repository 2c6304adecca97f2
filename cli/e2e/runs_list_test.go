package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// addRuns stores runs that a caller has requested, one each second, and returns the ID of the last.
func (u *upgrade) addRuns(count int, h runlog.Header) string {
	h.Kind = runlog.KindDeployment
	h.Audit = &runlog.Audit{Principal: "AROADEV:zoe"}
	for range count {
		time.Sleep(time.Second) // The test runs in virtual time.
		h.CreatedAt = time.Now()
		h.RunID = run.NewRunID(h.CreatedAt)
		h.Root = h.RunID
		_, err := u.plane.Engine.Log.CreateRun(u.Context(), h)
		u.check(err)
		if h.Command == runlog.CommandDeploy && h.Status == runlog.StatusClosed {
			u.check(audit.Write(u.Context(), u.plane.Engine.Objects, h))
		}
	}
	return h.RunID
}

// listsRuns checks how many of the added runs a list has, and the notice that it is not complete. It returns their IDs.
func (u *upgrade) listsRuns(flags string, count int, notice string) (ids []string) {
	u.Helper()
	_, stdout, stderr := u.try("runs list --json " + flags)
	var entries []views.RunEntry
	u.check(json.Unmarshal([]byte(stdout), &entries))
	for _, e := range entries {
		if e.Audit != nil && e.Audit.Principal == "AROADEV:zoe" {
			ids = append(ids, e.RunID)
		}
	}

	if len(ids) != count {
		u.Errorf("runs list %s has %d runs, want %d", flags, len(ids), count)
	}
	if !strings.Contains(stderr, notice) {
		u.Errorf("runs list %s does not say %q:\n%s", flags, notice, stderr)
	}
	if notice == "" && strings.Contains(stderr, "--limit") {
		u.Errorf("runs list %s is complete, but says:\n%s", flags, stderr)
	}
	return ids
}

func TestAListOfRunsIsCompleteOrSaysThatItIsNot(t *testing.T) {
	afterUpgrade(t, releases.ControlPlane, func(u *upgrade) {
		const cut = "Older runs are left out"
		u.who = "AIDAOPS"
		waiting := u.addRuns(1, runlog.Header{Command: runlog.CommandDeploy, Status: runlog.StatusNew, Waiting: &runlog.Waiting{For: runlog.ForApproval}})
		u.addRuns(23, runlog.Header{Command: runlog.CommandDeploy, Status: runlog.StatusClosed, Result: runlog.ResultSucceeded})

		u.listsRuns("--by zoe", 24, "")
		u.listsRuns("--by zoe --limit 24", 24, "")
		u.listsRuns("--by zoe --limit 20", 20, cut)
		u.listsRuns("--limit 20", 20, cut)
		if ids := u.listsRuns("", 21, cut); !slices.Contains(ids, waiting) {
			u.Errorf("the list lacks the waiting run %s", waiting)
		}

		u.addRuns(locate.ListedRuns, runlog.Header{Command: tasks.StackView, Status: runlog.StatusClosed, Result: runlog.ResultSucceeded})
		if ids := u.listsRuns("", 1, fmt.Sprintf("Only the newest %d runs", locate.ListedRuns)); !slices.Contains(ids, waiting) {
			u.Errorf("after many queries, the list lacks the waiting run %s", waiting)
		}
	})
}

// withObjects is a plane with another state bucket.
type withObjects struct {
	plane.Plane
	objects *memory.Objects
}

func (p withObjects) States() *state.Store { return &state.Store{Objects: p.objects} }

func TestASearchOfTooManyRecordsIsCut(t *testing.T) {
	objects := &memory.Objects{}
	h := runlog.Header{Kind: runlog.KindDeployment, Command: runlog.CommandDeploy, Audit: &runlog.Audit{Name: "zoe"}}
	for i := range 20_001 {
		h.CreatedAt = time.Now().Add(-time.Duration(i+1) * time.Second)
		h.RunID = run.NewRunID(h.CreatedAt)
		if err := audit.Write(t.Context(), objects, h); err != nil {
			t.Fatal(err)
		}
	}
	k := deployedProject{newInProcess(t, `{}`)}
	k.open = func(ctx context.Context, g command.GlobalFlags) (plane.Plane, error) {
		p, err := command.OpenPlane(ctx, g)
		return withObjects{p, objects}, err
	}

	text := k.expectRun("runs list --by zoe --json", command.ExitDone, "The period has too many runs to search them all. Older runs are left out.")

	if n := strings.Count(text, `"runId"`); n != 20 {
		t.Errorf("the list has %d runs, want 20", n)
	}
}
