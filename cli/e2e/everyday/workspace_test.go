//go:build emulators

package everyday

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/store/localdb"
	"github.com/slipway-cdk/slipway/pkg/store/localdir"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	objects "github.com/slipway-cdk/slipway/pkg/store/objectstore/sqlitestore"
)

// workspace is a project directory with a sandbox, in which a test runs commands as a user would type them.
type workspace struct {
	t   *testing.T
	dir string
}

func newWorkspace(t *testing.T) workspace {
	w := workspace{t, t.TempDir()}
	w.check(os.WriteFile(w.path("cdk.json"), []byte(`{"app": "cdk.out"}`), 0o644))
	return w
}

func (w workspace) path(names ...string) string { return filepath.Join(w.dir, filepath.Join(names...)) }

func (w workspace) check(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// fork returns a workspace with a copy of the sandbox.
func (w workspace) fork(t *testing.T) workspace {
	other := newWorkspace(t)
	other.check(os.CopyFS(other.path(".slipway"), os.DirFS(w.path(".slipway"))))
	return other
}

// checkOut makes an assembly the app. file is its file of moves, or nil.
func (w workspace) checkOut(assembly string, file []byte) {
	w.check(errors.Join(os.RemoveAll(w.path("cdk.out")), os.RemoveAll(w.path(moves.FileName))))
	w.check(os.CopyFS(w.path("cdk.out"), os.DirFS(assembly)))
	if file != nil {
		w.check(errors.Join(os.WriteFile(w.path(moves.FileName), file, 0o644), os.WriteFile(w.path("cdk.out", moves.FileName), file, 0o644)))
	}
}

// run passes a command line to a shell, in which slipway is this test binary, or the program that SLIPWAY_TEST_PROGRAM names.
func (w workspace) run(line string) outcome {
	w.t.Helper()
	program := os.Getenv("SLIPWAY_TEST_PROGRAM")
	script := `slipway() { exec "$0" "$@"; }; ` + line
	if program == "" {
		program = must(os.Executable())
		script = `slipway() { exec "$0" '-test.run=^TestProgram$' -- "$@"; }; ` + line
	}
	ctx, cancel := context.WithTimeout(w.t.Context(), time.Minute)
	defer cancel()
	shell := exec.CommandContext(ctx, "/bin/sh", "-c", script, program)
	shell.Cancel = func() error { return shell.Process.Signal(syscall.SIGQUIT) } // A hung program then prints its goroutine stacks.
	shell.Dir = w.dir
	shell.Env = []string{"HOME=" + w.dir, "NO_COLOR=1", "GOGC=400", "SLIPWAY_LOCAL=1"}
	var stdout, stderr bytes.Buffer
	shell.Stdout = &stdout
	shell.Stderr = &stderr
	if err := shell.Run(); !errors.As(err, new(*exec.ExitError)) {
		w.check(err)
	}
	return outcome{shell.ProcessState.ExitCode(), stdout.String(), stderr.String()}
}

// succeed is run for a command that must exit with 0.
func (w workspace) succeed(line string) outcome {
	w.t.Helper()
	o := w.run(line)
	if o.code != 0 {
		w.t.Fatalf("%s: exit code %d\n%s", line, o.code, o.summary())
	}
	return o
}

// decode reads the output of a command with --json.
func (w workspace) decode(o outcome, document any) {
	w.t.Helper()
	if err := json.Unmarshal([]byte(o.stdout), document); err != nil {
		w.t.Fatalf("reading the output: %v\n%s", err, o.summary())
	}
}

// states returns the states of an account's stacks and nested stacks. It reads the database, because `state show` takes a process for each.
func (w workspace) states(account string) (list []*state.Record) {
	db := must(localdb.Open(w.path(".slipway", localdir.Database)))
	defer func() { w.check(db.Close()) }()
	store := must(objects.New(db, clock.Real{}))
	for _, object := range must(store.List(w.t.Context(), "", objectstore.Bounds{})) {
		if path.Base(object.Key) == "state.json" && strings.Contains(object.Key, account) {
			list = append(list, must(state.Decode(must(store.Get(w.t.Context(), object.Key)).Body)))
		}
	}
	return list
}
