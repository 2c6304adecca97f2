package local

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// nextCommand is a command that a user runs after a deploy was killed, with the exit codes that the test accepts. Exit code 2 comes from a
// rollback that can't restore a deleted resource.
type nextCommand struct {
	name  string
	args  []string
	codes []int
}

func nextCommands(asm *assembly.Assembly) []nextCommand {
	app := []string{"--app", asm.Dir, "--all"}
	stack := asm.Stacks[0].Name
	return []nextCommand{
		{"deploy", append([]string{"deploy", "--yes", "--force-stateful-recreation"}, app...), []int{0}},
		{"rollback", []string{"rollback", stack, "--yes", "--force"}, []int{0, 2}},
		{"destroy", append([]string{"destroy", "--yes", "--delete-retained"}, app...), []int{0}},
		{"cancel", []string{"cancel", stack}, []int{0, 1}},
		{"diff", append([]string{"diff"}, app...), []int{0}},
	}
}

// TestAnyCommandAfterAKillLeavesAConsistentState kills deploys at random moments and follows each with one of the commands
// that people would type next.
func TestAnyCommandAfterAKillLeavesAConsistentState(t *testing.T) {
	sample.Slow(t)
	kills := fromEnvironment(t, killsVariable, sample.Fewer(t, defaultKills))
	seed := fromEnvironment(t, killSeedVariable, int(sample.Seed(t)))
	chance := rand.New(rand.NewPCG(uint64(seed), 2))
	t.Logf("%s=%d %s=%d", killsVariable, kills, killSeedVariable, seed)
	binary := buildProgram(t)
	phases := crashPhases(t)[:2] // the first deploy and an update
	for n := 0; n < kills; {
		ph := phases[chance.IntN(len(phases))]
		next := nextCommands(ph.asm)
		command := next[(seed*kills+n)%len(next)]
		step := 1 + chance.IntN(60)
		moment := time.Duration(chance.IntN(100)) * time.Millisecond
		v := victim{binary: binary, dir: t.TempDir(), asm: ph.asm}
		copyPlane(t, ph.base, v.dir)
		if !v.kill(t, progress(t, v.dir)+step, moment) {
			continue
		}
		n++
		t.Run(fmt.Sprintf("%d %s of %s at step %d", n, command.name, ph.name, step), func(t *testing.T) {
			v.runAndCheck(t, command)
			if out, err := v.command("0").CombinedOutput(); err != nil {
				t.Fatalf("the deploy after it: %v\n%s", err, out)
			}
			p := openPlane(t, Options{Dir: v.dir})
			checkDeployed(t, p, v.asm, "the deploy after it")
		})
	}
}

// A deploy first creates a parent run, and then one run per stack. Here it dies between the two. The stack that is passed to the cancel
// command therefore has no unfinished run of its own.
func TestCancelRecoversADeployThatDiedBeforeItsStacksBegan(t *testing.T) {
	binary := buildProgram(t)
	for _, ph := range crashPhases(t)[:2] {
		t.Run(ph.name, func(t *testing.T) {
			v := victim{binary: binary, dir: t.TempDir(), asm: ph.asm}
			copyPlane(t, ph.base, v.dir)
			p := openPlane(t, Options{Dir: v.dir})
			// The test has configured no way to start a background process. With Detach, Submit therefore creates the run but can't start
			// it.
			runID, err := p.Submit(t.Context(), ph.asm, ph.asm.Stacks, run.Submission{Command: runlog.CommandDeploy, Caller: "test", Detach: true})
			if runID == "" || err == nil {
				t.Fatalf("Submit returned %q and %v, want a run that was not started", runID, err)
			}
			if err := p.Close(); err != nil {
				t.Fatal(err)
			}
			v.runAndCheck(t, nextCommand{"cancel", []string{"cancel", ph.asm.Stacks[0].Name}, []int{1}})
		})
	}
}

// This test calls the Cancel method directly, as the web console does, instead of using the cancel command.
func TestCancelRecoversADeadRunThatHasNothingLeftToCancel(t *testing.T) {
	asm := crashPhases(t)[0].asm
	dir := t.TempDir()
	p := openPlane(t, Options{Dir: dir})
	// The test has configured no way to start a background process. With Detach, Submit therefore creates the run but can't start it.
	runID, err := p.Submit(t.Context(), asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy, Caller: "test", Detach: true})
	if runID == "" || err == nil {
		t.Fatalf("Submit returned %q and %v, want a run that was not started", runID, err)
	}
	h, err := p.Log().Header(t.Context(), runID)
	if err != nil {
		t.Fatal(err)
	}
	// Simulate a process that died after storing the run's result and before closing the run.
	h.Status = runlog.StatusOpen
	h.Result = runlog.ResultSucceeded
	_, err = p.Log().UpdateHeader(t.Context(), h)
	if err := errors.Join(err, p.Close()); err != nil {
		t.Fatal(err)
	}

	p = openPlane(t, Options{Dir: dir})
	if err := p.Cancel(t.Context(), runID, "test"); !errors.Is(err, run.ErrEnded) {
		t.Errorf("Cancel returned %v, want %v", err, run.ErrEnded)
	}
	if h, err := p.Log().Header(t.Context(), runID); err != nil || h.Status != runlog.StatusClosed {
		t.Errorf("the run is %s, want it closed: %v", h.Status, err)
	}
}

// isPendingDeletion takes a line that describes a difference between the state and the sandbox. It reports whether the line is about a
// resource that has been replaced, and that the next deploy will delete.
func isPendingDeletion(t *testing.T, p *Plane, line string) bool {
	t.Helper()
	refs, err := p.States().List(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, ref := range refs {
		c, _, err := p.States().LoadSidecar(t.Context(), ref.Stack, ref.Region)
		if state.IsNotFound(err) {
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		if slices.ContainsFunc(c.Cleanup, func(h state.OldHalf) bool {
			return strings.HasPrefix(line, "lives and is in no record: ") && strings.HasSuffix(line, " "+h.Resource.ResourceType+" "+h.Resource.PhysicalID)
		}) {
			return true
		}
	}
	return false
}

// runAndCheck runs a command and checks that state and sandbox agree, no lock remains and no run is open.
func (v victim) runAndCheck(t *testing.T, c nextCommand) {
	t.Helper()
	cmd := exec.Command(v.binary, append(c.args, "--local", "--local-dir", v.dir, "--region", "us-east-1")...)
	cmd.Env = append(os.Environ(), "HOME="+filepath.Dir(v.binary))
	out, _ := cmd.CombinedOutput()
	unbegun := c.name == "rollback" && strings.Contains(string(out), "has no state") // the deploy was killed before it created anything
	if !slices.Contains(c.codes, cmd.ProcessState.ExitCode()) && !unbegun {
		t.Errorf("%s ends with %d:\n%s", c.name, cmd.ProcessState.ExitCode(), out)
	}
	if c.name == "diff" {
		return // A command that only reads recovers nothing.
	}
	p := openPlane(t, Options{Dir: v.dir})
	checkRunsClosed(t, p, c.name)
	for line := range strings.Lines(liveDiffers(t, p)) {
		if line = strings.TrimSpace(line); !isPendingDeletion(t, p, line) {
			t.Errorf("%s: got the difference %q, want only pending deletions", c.name, line)
		}
	}
	if err := p.Close(); err != nil {
		t.Error(err)
	}
}

func TestTheRecoveryOfADeadRunIsAnnounced(t *testing.T) {
	asm := crashPhases(t)[0].asm
	dir := t.TempDir()
	p := openPlane(t, Options{Dir: dir})
	// The test has configured no way to start a background process. With Detach, Submit therefore creates the run but can't start it.
	runID, _ := p.Submit(t.Context(), asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy, Caller: "test", Detach: true})
	if err := p.Close(); err != nil {
		t.Fatal(err)
	}
	can := openPlane(t, Options{Dir: dir}).Capabilities()
	var said string
	can.WatchDelays(func(message diag.Text) { said += message.Plain })
	if err := can.Recover(t.Context(), func(addrs.StackRef) bool { return true }); err != nil {
		t.Fatal(err)
	}
	if want := "Recovering run " + runID + ","; !strings.HasPrefix(said, want) {
		t.Errorf("got the notice %q, want %q", said, want)
	}
}

func TestConcurrentSubmissionsRecoverEachDeadRunOnce(t *testing.T) {
	const runs = 4
	asm := crashApp(t, 1)
	dir := t.TempDir()
	p := openPlane(t, Options{Dir: dir})
	for range runs {
		// Without a way to start a background process, Submit creates the run but can't start it.
		_, _ = p.Submit(t.Context(), asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy, Caller: "test", Detach: true})
	}
	if err := p.Close(); err != nil {
		t.Fatal(err)
	}

	can := openPlane(t, Options{Dir: dir}).Capabilities()
	var recoveries atomic.Int32
	can.WatchDelays(func(message diag.Text) {
		if strings.HasPrefix(message.Plain, "Recovering run") {
			recoveries.Add(1)
		}
	})
	err := parallel.Each(make([]int, runs), func(int) error { return can.Recover(t.Context(), func(addrs.StackRef) bool { return true }) })

	if err != nil {
		t.Fatal(err)
	}
	if got := recoveries.Load(); got != runs {
		t.Errorf("%d recoveries for %d runs", got, runs)
	}
}
