package e2e

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These tests run the command in child processes, against a sandbox with simulated latency.

// project is a clitest.Project, to which the scenarios add their own steps.
type project struct{ clitest.Project }

func newProject(t *testing.T) project { return project{clitest.NewProject(t)} }

func projectIn(t *testing.T, dir string) project { return project{clitest.Project{TB: t, Dir: dir}} }

// journal returns the stack's rollback journal, or nil if there is none.
func (p project) journal() *state.Journal {
	p.Helper()
	plane, err := local.Open(p.Context(), local.Options{Dir: filepath.Join(p.Dir, ".slipway")})
	if err != nil {
		p.Fatal(err)
	}
	defer plane.Close() //nolint:errcheck // the test only reads from the plane, so a close error loses nothing
	j, _, err := plane.States().LoadJournal(p.Context(), "line", localRegion)
	if errors.Is(err, state.ErrNotFound) {
		return nil
	}
	if err != nil {
		p.Fatal(err)
	}
	return j
}

// converges runs a deploy, and checks that each of the three resources exists exactly once and that no lock remains.
func (p project) converges() views.ResultDocument {
	p.Helper()
	var doc views.ResultDocument
	p.Slipway(&doc, "deploy", "--yes", "--app", "app")
	var live []views.SandboxEntry
	p.Slipway(&live, "sandbox", "list")
	var stacks []views.StateEntry
	p.Slipway(&stacks, "state", "list")
	if doc.Result != runlog.ResultSucceeded || len(live) != 3 || len(stacks) != 1 || stacks[0].Resources != 3 || stacks[0].LockedBy != "" {
		p.Errorf("deployed as %s; live %+v; recorded %+v", doc.Result, live, stacks)
	}
	if j := p.journal(); j != nil {
		p.Errorf("a rollback journal is left: %+v", j)
	}
	return doc
}

func TestCtrlCOnceSavesAndTheNextDeployContinues(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	x := p.Begin(clitest.Slow("deploy", "--json")...)
	x.Until("created line/A")
	x.Interrupt()
	x.End(command.ExitInterrupted)
	var doc views.ResultDocument
	if err := json.Unmarshal([]byte(x.Stdout()), &doc); err != nil {
		t.Fatalf("decoding the JSON output: %v:\n%s", err, x.Stdout())
	}
	done := doc.Runs[0].Counts.Created
	if doc.Result != runlog.ResultFailed || done == 0 || done == 3 || !strings.Contains(doc.Runs[0].Error.Summary, "cancelled by") {
		t.Errorf("got %+v, want a cancelled run that has created one or two resources", doc)
	}
	j := p.journal()
	if j == nil || len(j.Segments) != 1 || j.Segments[0].Reason != state.ReasonInterrupted || len(j.Segments[0].Operations) != done {
		t.Errorf("journal %+v, %d created", j, done)
	}
	if next := p.converges(); next.Runs[0].Counts.Created != 3-done || next.Runs[0].Counts.Unchanged != done {
		t.Errorf("the next deploy: %+v", next.Runs[0].Counts)
	}
}

func TestCtrlCTwiceExitsAndTheNextDeployRecovers(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	// At this speed, the create far outlasts the pause between the signals.
	x := p.Begin(clitest.Slow("deploy", "--verbose", "--sandbox-speed", "1")...)
	x.Until("creating line/A") // Wait until a create is in progress. Otherwise the first Ctrl-C would end the run at once.
	x.Interrupt()
	x.Until("Press Ctrl-C again")
	time.Sleep(time.Second) // The process has its own clock, and takes an earlier signal for a copy of the first.
	x.Interrupt()
	x.End(command.ExitInterrupted)
	if text := x.Stderr(); !strings.Contains(text, "no longer waiting for run") {
		t.Errorf("it does not say what goes on:\n%s", text)
	}
	p.converges()
	var runs []views.RunEntry
	p.Slipway(&runs, "runs", "list", "--stack", "line")
	if len(runs) != 2 || runs[1].Status != runlog.StatusClosed || runs[1].Error == nil || !strings.Contains(runs[1].Error.Summary, "cancelled by") {
		t.Errorf("the runs: %+v", runs)
	}
}

func TestADeployIsCancelledFromAnotherProcess(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	x := p.Begin(clitest.Slow("deploy", "--sandbox-speed", "2")...) // slow enough for another process to start while resource B is being created
	x.Until("created line/A")
	var done views.CancelDocument
	p.Slipway(&done, "cancel", "line")
	watching := p.Begin("runs", "watch", done.RunID[len(done.RunID)-8:])
	x.End(command.ExitFailed)
	watching.End(command.ExitFailed)
	for _, y := range []*clitest.Process{x, watching} {
		if !strings.Contains(y.Stderr(), "the run was cancelled by "+done.CancelledBy) {
			t.Errorf("%v does not say so:\n%s", y.Cmd.Args[1:], y.Stderr())
		}
	}
	var detail views.RunDetailDocument
	p.Slipway(&detail, "runs", "show", "line")
	statuses := map[string]runlog.OpStatus{}
	for _, o := range detail.Runs[0].Operations {
		statuses[o.LogicalID] = o.Status
	}
	if detail.Result != runlog.ResultFailed || statuses["A"] != runlog.OpSucceeded || statuses["C"] != runlog.OpSkipped || detail.Next == "" {
		t.Errorf("got %+v, want a failed run with A succeeded, C skipped and a next step", detail)
	}
	p.converges()
	// A run that has ended can't be cancelled, but its events can be replayed.
	late := p.Begin("cancel", done.RunID)
	late.End(command.ExitFailed)
	if !strings.Contains(late.Stderr(), "can't be cancelled any more") {
		t.Errorf("a late cancellation:\n%s", late.Stderr())
	}
	again := p.Begin("runs", "watch", done.RunID)
	again.End(command.ExitFailed)
	if !strings.Contains(again.Stderr(), "created line/A") {
		t.Errorf("the story of a run that has ended:\n%s", again.Stderr())
	}
}

// lock acquires the stack's lock as another tool would, and returns a function that releases it.
func (p project) lock() (free func()) {
	p.Helper()
	plane, err := local.Open(p.Context(), local.Options{Dir: filepath.Join(p.Dir, ".slipway")})
	if err != nil {
		p.Fatal(err)
	}
	lock, err := plane.States().Acquire(p.Context(), "line", localRegion, "somebody@else:1", "deploy")
	if err != nil {
		p.Fatal(err)
	}
	return func() {
		p.Helper()
		if err := errors.Join(lock.Release(p.Context()), plane.Close()); err != nil {
			p.Fatal(err)
		}
	}
}

func TestDeploysThatWaitForALockRunInTurn(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	free := p.lock()
	first := p.Begin(clitest.Slow("deploy", "--wait-for-lock", "5m")...)
	first.Until("place 1 in the line")
	second := p.Begin(clitest.Slow("destroy", "--wait-for-lock", "5m")...)
	second.Until("place 2 in the line")
	hasty := p.Begin(clitest.Slow("deploy")...)
	hasty.End(command.ExitFailed)
	if text := hasty.Stderr(); !strings.Contains(text, "2 runs are waiting for its lock") || !strings.Contains(text, "--wait-for-lock 10m") {
		t.Errorf("a deploy that does not wait prints:\n%s", text)
	}
	free()
	first.End(command.ExitDone)
	second.End(command.ExitDone)
	if text := first.Stdout(); !strings.Contains(text, "3 created") {
		t.Errorf("the deploy:\n%s", text)
	}
	var runs []views.RunEntry
	p.Slipway(&runs, "runs", "list", "--stack", "line")
	var order []string
	for _, r := range runs {
		order = append(order, string(r.Command)+" "+string(r.Result))
	}
	if len(order) != 3 || runs[1].StartedAt.Before(runs[2].FinishedAt) {
		t.Errorf("the runs: %v", order)
	}
	var live []views.SandboxEntry
	p.Slipway(&live, "sandbox", "list")
	if len(live) > 0 {
		t.Errorf("the destroy has left %+v", live)
	}
}

// detach starts a deploy with --detach, and returns the run ID.
func (p project) detach(more ...string) string {
	p.Helper()
	var doc views.StartedDocument
	p.Slipway(&doc, clitest.Slow("deploy", append(more, "--detach")...)...)
	if doc.Result != "STARTED" || len(doc.Runs) != 1 {
		p.Fatalf("%+v", doc)
	}
	return doc.Runs[0].RunID
}

func TestADetachedDeployContinuesInTheBackground(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	id := p.detach()
	watching := p.Begin("runs", "watch", id, "--json")
	watching.Until("created line/A")
	// Interrupting `slipway runs watch` must not cancel the run.
	watching.Interrupt()
	watching.End(command.ExitInterrupted)
	again := p.Begin("runs", "watch", id)
	again.End(command.ExitDone)
	if text := again.Stdout(); !strings.Contains(text, "SUCCEEDED") || !strings.Contains(text, "3 created") {
		t.Errorf("it ended as:\n%s", text)
	}
	if next := p.converges(); next.Runs[0].Counts.Unchanged != 3 {
		t.Errorf("the next deploy: %+v", next.Runs[0].Counts)
	}
	log, err := os.ReadFile(filepath.Join(p.Dir, ".slipway", "logs", id+".log"))
	if err != nil || !strings.Contains(string(log), "created line/C") {
		t.Errorf("the log of its process: %v\n%s", err, log)
	}
}

func TestADetachedDeployWhoseProcessDiesIsRecovered(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	id := p.detach()
	held, err := filepath.Glob(filepath.Join(p.Dir, ".slipway", "processes", "*.lock"))
	if err != nil || len(held) != 1 {
		t.Fatalf("the processes that hold something: %v, %v", held, err)
	}
	text, _, _ := strings.Cut(filepath.Base(held[0]), "-")
	pid, err := strconv.Atoi(text)
	if err != nil {
		t.Fatal(err)
	}
	watching := p.Begin("runs", "watch", id)
	watching.Until("created line/A")
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	watching.End(command.ExitFailed)
	if text := watching.Stderr(); !strings.Contains(text, "the run was interrupted") {
		t.Errorf("the watching command prints:\n%s", text)
	}
	// Each command finds the run as the one before has left it.
	for _, reads := range [][]string{{"rollback", "--dry-run"}, {"diff", "--app", "app"}, {"state", "list"}, {"runs", "list"}} {
		reading := p.Begin(reads...)
		reading.End(command.ExitDone)
		if text := reading.Stderr(); !strings.Contains(text, "of stack line was interrupted") {
			t.Errorf("%s prints:\n%s", reads, text)
		}
	}

	for _, reads := range [][]string{{"runs", "list", "--status", "interrupted"}, {"runs", "show", id}} {
		reading := p.Begin(reads...)
		reading.End(command.ExitDone)
		if text := reading.Stdout(); !strings.Contains(text, "INTERRUPTED") {
			t.Errorf("%s prints:\n%s", reads, text)
		}
	}

	planning := p.Begin("rollback", "line", "--dry-run")
	planning.End(command.ExitFailed)
	_, advised, found := strings.Cut(planning.Stderr(), "Run `slipway rollback ")
	if !found {
		t.Fatalf("the dry run does not advise the rollback:\n%s", planning.Stderr())
	}
	words, _, _ := strings.Cut(advised, "`")
	p.Begin(strings.Fields("rollback " + words + " --yes")...).End(command.ExitDone)
	p.converges()
}

func TestAStackIsDeployedAgainWhenItsAppChanges(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	watching := p.Begin("watch", "--app", "app")
	watching.Until("created line/C")
	watching.Until("Waiting for a change")
	p.Write("line.template.json", `{"Resources": `)
	watching.Until("line.template.json has changed")
	watching.Until("Error: cannot read")
	p.Write("line.template.json", `{"Resources": {"A": {"Type": "AWS::ApiGateway::ClientCertificate"}, "D": {"Type": "AWS::ApiGateway::ClientCertificate"}}}`)
	watching.Until("created line/D")
	watching.Interrupt()
	watching.End(command.ExitInterrupted)
}
