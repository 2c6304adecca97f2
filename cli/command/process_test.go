package command

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These tests run the command in child processes, against a sandbox with simulated latency.

// processTest is the environment variable that makes the test binary act as the slipway command.
const processTest = "SLIPWAY_PROCESS_TEST"

// project is a directory with an assembly of one stack, "line". The stack has three API Gateway client certificates that are created one
// after another. Cloud Control takes a few seconds to create each of them.
type project struct {
	testing.TB
	dir string
}

func newProject(t *testing.T) project {
	p := project{t, t.TempDir()}
	p.write("manifest.json", testfiles.Manifest(testfiles.Stack{ID: "line", DisplayName: "Line", Template: "line.template.json"}))
	p.write("line.template.json", `{"Resources": {
		"A": {"Type": "AWS::ApiGateway::ClientCertificate"},
		"B": {"Type": "AWS::ApiGateway::ClientCertificate", "DependsOn": "A"},
		"C": {"Type": "AWS::ApiGateway::ClientCertificate", "DependsOn": "B"}}}`)
	return p
}

func (p project) write(name, text string) {
	p.Helper()
	testfiles.Write(p, filepath.Join(p.dir, "app"), name, text)
}

// process is a running slipway command.
type process struct {
	project
	cmd    *exec.Cmd
	stdout bytes.Buffer
	done   chan struct{}

	mu     sync.Mutex
	wrote  *sync.Cond
	stderr strings.Builder
	ended  bool
}

// begin starts a command in the project. SLIPWAY_TEST_RELEASE names another program, to compare with an earlier release.
func (p project) begin(args ...string) *process {
	p.Helper()
	exe, err := os.Executable()
	if err != nil {
		p.Fatal(err)
	}
	if !slices.Contains(args, "--local=false") {
		args = append(args, "--local")
	}
	x := &process{project: p, cmd: exec.Command(cmp.Or(os.Getenv("SLIPWAY_TEST_RELEASE"), exe), args...), done: make(chan struct{})}
	x.wrote = sync.NewCond(&x.mu)
	x.cmd.Dir, x.cmd.Stdout = p.dir, &x.stdout
	x.cmd.Env = append(os.Environ(), processTest+"=1", "HOME="+p.dir)
	pipe, err := x.cmd.StderrPipe()
	if err != nil {
		p.Fatal(err)
	}
	if err := x.cmd.Start(); err != nil {
		p.Fatal(err)
	}
	p.Cleanup(func() { _ = x.cmd.Process.Kill() })
	go x.listen(pipe)
	return x
}

func (x *process) listen(pipe io.Reader) {
	lines := bufio.NewScanner(pipe)
	for lines.Scan() {
		x.mu.Lock()
		x.stderr.WriteString(lines.Text() + "\n")
		x.wrote.Broadcast()
		x.mu.Unlock()
	}
	_ = x.cmd.Wait()
	x.mu.Lock()
	x.ended = true
	x.wrote.Broadcast()
	x.mu.Unlock()
	close(x.done)
}

// until waits until text appears on the process's standard error.
func (x *process) until(text string) {
	x.Helper()
	x.mu.Lock()
	defer x.mu.Unlock()
	for !strings.Contains(x.stderr.String(), text) {
		if x.ended {
			x.Fatalf("%v has ended and never said %q:\n%s%s", x.cmd.Args[1:], text, x.stdout.String(), x.stderr.String())
		}
		x.wrote.Wait()
	}
}

func (x *process) interrupt() {
	x.Helper()
	if err := x.cmd.Process.Signal(syscall.SIGINT); err != nil {
		x.Fatal(err)
	}
}

// end waits for the end of the process and checks its exit code.
func (x *process) end(code int) {
	x.Helper()
	<-x.done
	if got := x.cmd.ProcessState.ExitCode(); got != code {
		x.Fatalf("%v: exit code %d, want %d:\n%s%s", x.cmd.Args[1:], got, code, x.stdout.String(), x.stderr.String())
	}
}

// slipway runs a command that must succeed, and decodes its JSON output.
func (p project) slipway(into any, args ...string) {
	p.Helper()
	x := p.begin(append(args, "--json")...)
	x.end(exitDone)
	if err := json.Unmarshal(x.stdout.Bytes(), into); err != nil {
		p.Fatalf("%v: %v:\n%s", args, err, x.stdout.String())
	}
}

// slow returns the arguments for a command that runs with simulated latency. Each of the stack's three resources then takes between half a
// second and two seconds.
func slow(command string, more ...string) []string {
	return append([]string{command, "line", "--yes", "--app", "app", "--sandbox-speed", "10"}, more...)
}

// journal returns the stack's rollback journal, or nil if there is none.
func (p project) journal() *state.Journal {
	p.Helper()
	plane, err := local.Open(p.Context(), local.Options{Dir: filepath.Join(p.dir, ".slipway")})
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
	p.slipway(&doc, "deploy", "--yes", "--app", "app")
	var live []views.SandboxEntry
	p.slipway(&live, "sandbox", "list")
	var stacks []views.StateEntry
	p.slipway(&stacks, "state", "list")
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
	x := p.begin(slow("deploy", "--json")...)
	x.until("created line/A")
	x.interrupt()
	x.end(exitInterrupted)
	var doc views.ResultDocument
	if err := json.Unmarshal(x.stdout.Bytes(), &doc); err != nil {
		t.Fatalf("decoding the JSON output: %v:\n%s", err, x.stdout.String())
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
	// At this speed, the create far outlasts signalEcho.
	x := p.begin(slow("deploy", "--verbose", "--sandbox-speed", "1")...)
	x.until("creating line/A") // Wait until a create is in progress. Otherwise the first Ctrl-C would end the run at once.
	x.interrupt()
	x.until("Press Ctrl-C again")
	time.Sleep(signalEcho) // The process has its own clock, and takes an earlier signal for a copy of the first.
	x.interrupt()
	x.end(exitInterrupted)
	if text := x.stderr.String(); !strings.Contains(text, "no longer waiting for run") {
		t.Errorf("it does not say what goes on:\n%s", text)
	}
	p.converges()
	var runs []views.RunEntry
	p.slipway(&runs, "runs", "list", "--stack", "line")
	if len(runs) != 2 || runs[1].Status != runlog.StatusClosed || runs[1].Error == nil || !strings.Contains(runs[1].Error.Summary, "cancelled by") {
		t.Errorf("the runs: %+v", runs)
	}
}

func TestADeployIsCancelledFromAnotherProcess(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	x := p.begin(slow("deploy", "--sandbox-speed", "2")...) // slow enough for another process to start while resource B is being created
	x.until("created line/A")
	var done views.CancelDocument
	p.slipway(&done, "cancel", "line")
	watching := p.begin("runs", "watch", done.RunID[len(done.RunID)-8:])
	x.end(exitFailed)
	watching.end(exitFailed)
	for _, y := range []*process{x, watching} {
		if !strings.Contains(y.stderr.String(), "the run was cancelled by "+done.CancelledBy) {
			t.Errorf("%v does not say so:\n%s", y.cmd.Args[1:], y.stderr.String())
		}
	}
	var detail views.RunDetailDocument
	p.slipway(&detail, "runs", "show", "line")
	statuses := map[string]runlog.OpStatus{}
	for _, o := range detail.Runs[0].Operations {
		statuses[o.LogicalID] = o.Status
	}
	if detail.Result != runlog.ResultFailed || statuses["A"] != runlog.OpSucceeded || statuses["C"] != runlog.OpSkipped || detail.Next == "" {
		t.Errorf("got %+v, want a failed run with A succeeded, C skipped and a next step", detail)
	}
	p.converges()
	// A run that has ended can't be cancelled, but its events can be replayed.
	late := p.begin("cancel", done.RunID)
	late.end(exitFailed)
	if !strings.Contains(late.stderr.String(), "can't be cancelled any more") {
		t.Errorf("a late cancellation:\n%s", late.stderr.String())
	}
	again := p.begin("runs", "watch", done.RunID)
	again.end(exitFailed)
	if !strings.Contains(again.stderr.String(), "created line/A") {
		t.Errorf("the story of a run that has ended:\n%s", again.stderr.String())
	}
}

// lock acquires the stack's lock as another tool would, and returns a function that releases it.
func (p project) lock() (free func()) {
	p.Helper()
	plane, err := local.Open(p.Context(), local.Options{Dir: filepath.Join(p.dir, ".slipway")})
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
	first := p.begin(slow("deploy", "--wait-for-lock", "5m")...)
	first.until("place 1 in the line")
	second := p.begin(slow("destroy", "--wait-for-lock", "5m")...)
	second.until("place 2 in the line")
	hasty := p.begin(slow("deploy")...)
	hasty.end(exitFailed)
	if text := hasty.stderr.String(); !strings.Contains(text, "2 runs are waiting for its lock") || !strings.Contains(text, "--wait-for-lock 10m") {
		t.Errorf("a deploy that does not wait prints:\n%s", text)
	}
	free()
	first.end(exitDone)
	second.end(exitDone)
	if text := first.stdout.String(); !strings.Contains(text, "3 created") {
		t.Errorf("the deploy:\n%s", text)
	}
	var runs []views.RunEntry
	p.slipway(&runs, "runs", "list", "--stack", "line")
	var order []string
	for _, r := range runs {
		order = append(order, string(r.Command)+" "+string(r.Result))
	}
	if len(order) != 3 || runs[1].StartedAt.Before(runs[2].FinishedAt) {
		t.Errorf("the runs: %v", order)
	}
	var live []views.SandboxEntry
	p.slipway(&live, "sandbox", "list")
	if len(live) > 0 {
		t.Errorf("the destroy has left %+v", live)
	}
}

// detach starts a deploy with --detach, and returns the run ID.
func (p project) detach(more ...string) string {
	p.Helper()
	var doc views.StartedDocument
	p.slipway(&doc, slow("deploy", append(more, "--detach")...)...)
	if doc.Result != "STARTED" || len(doc.Runs) != 1 {
		p.Fatalf("%+v", doc)
	}
	return doc.Runs[0].RunID
}

func TestADetachedDeployContinuesInTheBackground(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	id := p.detach()
	watching := p.begin("runs", "watch", id, "--json")
	watching.until("created line/A")
	// Interrupting `slipway runs watch` must not cancel the run.
	watching.interrupt()
	watching.end(exitInterrupted)
	again := p.begin("runs", "watch", id)
	again.end(exitDone)
	if text := again.stdout.String(); !strings.Contains(text, "SUCCEEDED") || !strings.Contains(text, "3 created") {
		t.Errorf("it ended as:\n%s", text)
	}
	if next := p.converges(); next.Runs[0].Counts.Unchanged != 3 {
		t.Errorf("the next deploy: %+v", next.Runs[0].Counts)
	}
	log, err := os.ReadFile(filepath.Join(p.dir, ".slipway", "logs", id+".log"))
	if err != nil || !strings.Contains(string(log), "created line/C") {
		t.Errorf("the log of its process: %v\n%s", err, log)
	}
}

func TestADetachedDeployWhoseProcessDiesIsRecovered(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	id := p.detach()
	held, err := filepath.Glob(filepath.Join(p.dir, ".slipway", "processes", "*.lock"))
	if err != nil || len(held) != 1 {
		t.Fatalf("the processes that hold something: %v, %v", held, err)
	}
	text, _, _ := strings.Cut(filepath.Base(held[0]), "-")
	pid, err := strconv.Atoi(text)
	if err != nil {
		t.Fatal(err)
	}
	watching := p.begin("runs", "watch", id)
	watching.until("created line/A")
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	watching.end(exitFailed)
	if text := watching.stderr.String(); !strings.Contains(text, "the run was interrupted") {
		t.Errorf("the watching command prints:\n%s", text)
	}
	// Each command finds the run as the one before has left it.
	for _, reads := range [][]string{{"rollback", "--dry-run"}, {"diff", "--app", "app"}, {"state", "list"}, {"runs", "list"}} {
		reading := p.begin(reads...)
		reading.end(exitDone)
		if text := reading.stderr.String(); !strings.Contains(text, "of stack line was interrupted") {
			t.Errorf("%s prints:\n%s", reads, text)
		}
	}

	planning := p.begin("rollback", "line", "--dry-run")
	planning.end(exitFailed)
	_, advised, found := strings.Cut(planning.stderr.String(), "Run `slipway rollback ")
	if !found {
		t.Fatalf("the dry run does not advise the rollback:\n%s", planning.stderr.String())
	}
	words, _, _ := strings.Cut(advised, "`")
	p.begin(strings.Fields("rollback " + words + " --yes")...).end(exitDone)
	p.converges()
}

func TestAStackIsDeployedAgainWhenItsAppChanges(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	watching := p.begin("watch", "--app", "app")
	watching.until("created line/C")
	watching.until("Waiting for a change")
	p.write("line.template.json", `{"Resources": `)
	watching.until("line.template.json has changed")
	watching.until("Error: cannot read")
	p.write("line.template.json", `{"Resources": {"A": {"Type": "AWS::ApiGateway::ClientCertificate"}, "D": {"Type": "AWS::ApiGateway::ClientCertificate"}}}`)
	watching.until("created line/D")
	watching.interrupt()
	watching.end(exitInterrupted)
}
