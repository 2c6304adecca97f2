package local

import (
	"bytes"
	"database/sql"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
)

const (
	// killsVariable and killSeedVariable choose how many processes are killed, and at which moments.
	killsVariable    = "SLIPWAY_KILLS"
	killSeedVariable = "SLIPWAY_KILL_SEED"
	defaultKills     = 10
	// killSpeed runs the simulated AWS at ten times real speed. Each of the app's operations then still takes at least a tenth of a second,
	// so a kill usually finds operations in flight.
	killSpeed = "10"
)

// programDir has the program that buildProgram returns. TestMain removes it.
var programDir string

var program = sync.OnceValues(func() (_ string, err error) {
	if programDir, err = os.MkdirTemp("", "slipway-program-*"); err != nil {
		return "", err
	}
	binary := filepath.Join(programDir, "slipway")
	build := exec.Command("go", "build", "-tags", "localonly", "-ldflags", "-s -w", "-o", binary, "github.com/slipway-cdk/slipway/cli/slipway")
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("building the command: %w\n%s", err, out)
	}
	return binary, nil
})

// buildProgram builds the CLI once. It omits the AWS clients and debug information, which makes linking much faster.
func buildProgram(t *testing.T) string {
	t.Helper()
	return must(program())(t)
}

// victim is a `slipway deploy --local` that is to be killed.
type victim struct {
	binary, dir string
	asm         *assembly.Assembly
}

// command returns a command that runs the deploy in a separate process.
func (v victim) command(speed string) *exec.Cmd {
	cmd := exec.Command(v.binary, "deploy", "--local", "--local-dir", v.dir, "--app", v.asm.Dir, "--all", "--yes", "--sandbox-speed", speed,
		"--force-stateful-recreation", "--region", "us-east-1")
	cmd.Env = append(os.Environ(), "HOME="+filepath.Dir(v.binary))
	return cmd
}

// progress returns a number that grows as a deploy in the --local directory advances. It is the number of stored events plus the number of
// writes to the records of resource operations.
func progress(t *testing.T, dir string) int {
	t.Helper()
	n := 0
	query(t, dir, `SELECT (SELECT coalesce(sum(version), 0) FROM ops) + (SELECT count(*) FROM events)`, &n)
	return n
}

// openIntents counts the resource operations that have started but not ended.
func openIntents(t *testing.T, dir string) int {
	t.Helper()
	n := 0
	query(t, dir, `SELECT count(*) FROM ops WHERE json_extract(CAST(body AS TEXT), '$.kind') = 'resource'
		AND json_extract(CAST(body AS TEXT), '$.status') IN ('INTENT', 'RUNNING')`, &n)
	return n
}

// query reads one number from a folder's database, which other processes may have open. The result is 0 until the database exists.
func query(t *testing.T, dir, text string, into *int) {
	t.Helper()
	file := filepath.Join(dir, "slipway.db")
	if _, err := os.Stat(file); err != nil {
		return
	}
	db, err := sql.Open("sqlite", "file:"+file+"?mode=ro&_pragma=busy_timeout(20000)")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close() //nolint:errcheck // the database is only read, so a Close error does not matter
	if err := db.QueryRow(text).Scan(into); err != nil && !strings.Contains(err.Error(), "no such table") {
		t.Fatal(err)
	}
}

// kill starts the deploy, waits until its progress count (see the function progress) reaches "step", and kills it after the further delay
// "moment". It returns false if the deploy finished before the kill.
func (v victim) kill(t *testing.T, step int, moment time.Duration) bool {
	t.Helper()
	cmd := v.command(killSpeed)
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	var failure error
	ended := make(chan struct{})
	go func() {
		failure = cmd.Wait()
		close(ended)
	}()
	for tick := time.NewTicker(5 * time.Millisecond); ; {
		select {
		case <-ended:
			if failure != nil {
				t.Fatalf("the deploy has failed by itself: %v\n%s", failure, out.String())
			}
			return false
		case <-tick.C:
		}
		if progress(t, v.dir) >= step {
			break
		}
	}
	select {
	case <-ended:
		return false
	case <-time.After(moment):
	}
	if err := cmd.Process.Kill(); err != nil {
		<-ended
		return false
	}
	<-ended
	return !cmd.ProcessState.Exited()
}

// TestADeployThatIsKilledAtAnyMomentIsFinishedByTheNext kills the real CLI with SIGKILL while a slow sandbox is processing its requests,
// and then deploys again. A kill counts only if a resource operation was in progress.
func TestADeployThatIsKilledAtAnyMomentIsFinishedByTheNext(t *testing.T) {
	sample.Slow(t)
	kills := fromEnvironment(t, killsVariable, sample.Count(t, defaultKills))
	seed := fromEnvironment(t, killSeedVariable, int(sample.Seed(t)))
	chance := rand.New(rand.NewPCG(uint64(seed), 1))
	t.Logf("%s=%d %s=%d", killsVariable, kills, killSeedVariable, seed)

	binary := buildProgram(t)
	phases := crashPhases(t)[:2] // the first deploy and an update
	last := map[string]int{}
	for _, ph := range phases {
		v := victim{binary: binary, dir: t.TempDir(), asm: ph.asm}
		copyPlane(t, ph.base, v.dir)
		before := progress(t, v.dir)
		if out, err := v.command("0").CombinedOutput(); err != nil {
			t.Fatalf("%s without a kill: %v\n%s", ph.name, err, out)
		}
		last[ph.name] = progress(t, v.dir) - before
	}

	var table strings.Builder
	total, converged := 0, 0
	for open := 0; open < kills; {
		if total == 5*kills {
			t.Fatalf("an intent was open at only %d of %d moments:%s", open, total, table.String())
		}
		ph := phases[chance.IntN(len(phases))]
		step := 1 + chance.IntN(last[ph.name])
		moment := time.Duration(chance.IntN(100)) * time.Millisecond
		v := victim{binary: binary, dir: t.TempDir(), asm: ph.asm}
		copyPlane(t, ph.base, v.dir)
		began := progress(t, v.dir)
		if !v.kill(t, began+step, moment) {
			continue // the deploy ended before the kill
		}
		intents := openIntents(t, v.dir)
		if intents > 0 {
			open++
		}
		total++
		ok := t.Run(fmt.Sprintf("%d %s at step %d", total, ph.name, step), func(t *testing.T) { v.converges(t, ph) })
		if ok {
			converged++
		}
		fmt.Fprintf(&table, "\n%4d  %-12s step %3d of %3d + %3d ms  %2d open  %v", total, ph.name, step, last[ph.name], moment.Milliseconds(), intents, ok)
	}
	t.Logf("killed at %d moments, %d of them with an intent open, %d converged (%s=%d):%s", total, kills, converged, killSeedVariable, seed, table.String())
	if converged != total {
		t.Errorf("%d of %d converged", converged, total)
	}
}

// converges deploys again after the kill. It checks that the two deploys together did the same work as one uninterrupted deploy.
func (v victim) converges(t *testing.T, ph *crashPhase) {
	if out, err := v.command("0").CombinedOutput(); err != nil {
		t.Fatalf("the next deploy: %v\n%s", err, out)
	}
	want := ph.done
	got := minus(sandboxWork(t, v.dir), sandboxWork(t, ph.base))
	if !maps.Equal(got, want) {
		t.Errorf("both deploys together have done something else than one without a kill:\n got %v\nwant %v", got, want)
	}
	p := openPlane(t, Options{Dir: v.dir})
	checkDeployed(t, p, v.asm, "after the next deploy")
	for _, s := range v.asm.Stacks {
		if lock, err := p.States().ReadLock(t.Context(), s.Name, p.region); err == nil {
			t.Errorf("stack %s is locked by %s", s.Name, lock.Owner)
		}
	}
	unchanged(t, p, v.asm, "third deploy")
}

// fromEnvironment reads a number from a variable.
func fromEnvironment(t *testing.T, name string, otherwise int) int {
	t.Helper()
	v := os.Getenv(name)
	if v == "" {
		return otherwise
	}
	n, err := strconv.Atoi(v)
	if err != nil {
		t.Fatalf("%s: got %v, want no error", name, err)
	}
	return n
}
