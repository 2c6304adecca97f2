//go:build emulators

package endtoend

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/emulated"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// slipway runs the CLI against a control plane, and returns stdout, stderr and the exit code. The AWS settings are passed in the
// environment. The CLI's requests go through the test proxy (package bridge), so the CLI sees the same simulated eventual consistency as
// the control plane's Lambda functions.
func slipway(t *testing.T, plane string, args ...string) (out, errOut []byte, code int) {
	t.Helper()
	return slipwayIn(t, t.TempDir(), plane, args...)
}

// slipwayIn is like slipway, with home as both the home directory and the working directory.
func slipwayIn(t *testing.T, home, plane string, args ...string) (out, errOut []byte, code int) {
	t.Helper()
	u := userOf(t, plane).with("HOME=" + home)
	u.dir = home
	return u.run(t, args...)
}

// user simulates a person who runs a command-line program, with a working directory and environment variables.
type user struct {
	program, dir string
	env          []string
	// timeout overrides the default timeout of a command.
	timeout time.Duration
}

// userOf returns a new user of a control plane, who works in an empty home directory.
func userOf(t *testing.T, plane string) user {
	t.Helper()
	home := t.TempDir()
	u := user{program: requireEnv(t, programVariable), dir: home, env: emulated.Environment(home, requireEnv(t, bridgeVariable), "testing")}
	return u.with("PATH="+os.Getenv("PATH"), "SLIPWAY_PLANE="+plane, "USER=me", "SLIPWAY_CALLBACK_TOKEN=token")
}

// with returns a copy of the user with additional environment variables.
func (u user) with(variables ...string) user {
	u.env = slices.Concat(u.env, variables)
	return u
}

// must is like run, but fails the test unless the command succeeds.
func (u user) must(t *testing.T, args ...string) []byte {
	t.Helper()
	out, errOut, code := u.run(t, args...)
	if code != 0 {
		t.Fatalf("%s %v has ended with %d\n%s\n%s", u.program, args, code, out, errOut)
	}
	return out
}

func (u user) run(t *testing.T, args ...string) (out, errOut []byte, code int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), cmp.Or(u.timeout, runTimeout))
	defer cancel()
	cmd := exec.CommandContext(ctx, u.program, args...)
	var stdout, stderr bytes.Buffer
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = u.dir, u.env, &stdout, &stderr
	err := cmd.Run()
	var ended *exec.ExitError
	if err != nil && !errors.As(err, &ended) {
		t.Fatalf("slipway %s: %v", args[0], err)
	}
	return stdout.Bytes(), stderr.Bytes(), cmd.ProcessState.ExitCode()
}

// result is the --json output of a command that changes stacks.
type result struct {
	Result runlog.Result
	Runs   []struct {
		RunID, Stack string
		Result       runlog.Result
		Counts       runlog.Counts
		Error        *struct{ Summary, LogicalID string }
	}
}

// counts returns the totals over all stacks.
func (r result) counts() (sum runlog.Counts) {
	for _, one := range r.Runs {
		c := one.Counts
		sum.Created, sum.Updated, sum.Replaced, sum.Deleted = sum.Created+c.Created, sum.Updated+c.Updated, sum.Replaced+c.Replaced, sum.Deleted+c.Deleted
		sum.Failed, sum.Skipped, sum.Unchanged = sum.Failed+c.Failed, sum.Skipped+c.Skipped, sum.Unchanged+c.Unchanged
	}
	return sum
}

// changes runs a command that changes stacks, with --yes and --json. It checks the result and the exit code.
func changes(t *testing.T, plane string, want runlog.Result, args ...string) (result, error) {
	t.Helper()
	return userOf(t, plane).changes(t, want, args...)
}

func (u user) changes(t *testing.T, want runlog.Result, args ...string) (result, error) {
	t.Helper()
	args = append(slices.Clone(args), "--yes", "--json")
	out, errOut, code := u.run(t, args...)
	var r result
	if err := json.Unmarshal(out, &r); err != nil {
		return r, fmt.Errorf("slipway %s has ended with %d and printed %q: %w\n%s", args[0], code, out, err, errOut)
	}
	if r.Result != want || (code == 0) != (want == runlog.ResultSucceeded) {
		return r, fmt.Errorf("slipway %s ended with %d as %s, want %s\n%s\n%s", args[0], code, r.Result, want, out, errOut)
	}
	return r, nil
}

// guestbook runs a Slipway command on all stacks of the guestbook example app, and checks the result.
func (w *world) guestbook(want runlog.Result, command string, more ...string) result {
	w.Helper()
	cache, err := os.UserCacheDir()
	if err != nil {
		w.Fatal(err)
	}
	// Unpacking the CDK into a new home directory takes several times as long as the synthesis, and so does the CDK's validator. The
	// guestbook's own test runs the validator on this app, and the demo runs it in a deploy through a control plane.
	u := userOf(w.T, w.prefix).with("JSII_RUNTIME_PACKAGE_CACHE_ROOT="+filepath.Join(cache, "aws", "jsii", "package-cache"), "CDK_VALIDATION=false")
	r, err := u.changes(w.T, want, append([]string{command, "--all", "--app", `"` + requireEnv(w.T, guestbookVariable) + `"`}, more...)...)
	if err != nil {
		for _, one := range r.Runs {
			logRuns(w.T, w.plane.Engine.Log, one.RunID)
		}
		w.Fatal(err)
	}
	return r
}
