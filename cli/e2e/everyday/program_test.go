//go:build emulators

package everyday

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"os"
	"os/exec"
	"os/signal"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/emulated"
)

// These environment variables make the test binary act as the slipway command.
const (
	argumentsVariable = "SLIPWAY_TEST_ARGUMENTS"
	timeVariable      = "SLIPWAY_TEST_TIME"
)

// TestProgram is not a test. Other tests start it in a child process, where it runs the slipway command in virtual time.
//
// Virtual time advances only while the whole program is waiting for a timer. An hour of waiting therefore takes only as long as the polling
// requests, and a busy machine can't cause a timeout. The simulated account reads the virtual time from the request signatures, so the
// program needs no changes.
func TestProgram(t *testing.T) {
	arguments := append(strings.Fields(os.Getenv(argumentsVariable)), flag.Args()...)
	if len(arguments) == 0 {
		return // this test does nothing unless another test started it as a child process
	}
	os.Args = append([]string{"slipway"}, arguments...)
	if os.Getenv(timeVariable) == "" {
		os.Exit(command.Main()) // no virtual time was requested, so use the real clock
	}
	start, err := time.Parse(time.RFC3339, os.Getenv(timeVariable))
	if err != nil {
		t.Fatal(err)
	}
	// Start the goroutine that receives signals outside the synctest bubble. Inside the bubble, it would stop virtual time from advancing.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	synctest.Test(t, func(*testing.T) {
		time.Sleep(time.Until(start))
		os.Exit(command.Main())
	})
}

// outcome is a command's exit code and output.
type outcome struct {
	code           int
	stdout, stderr string
}

// progress matches the progress lines of operations that have not failed.
var progress = regexp.MustCompile(`(?m)^\d\d:\d\d:\d\d  (created|updated|replaced|deleted|published|retrying|\w+ing \S+: still working,) .*\n`)

// summary returns a command's messages without its progress lines.
func (o outcome) summary() string {
	if strings.HasPrefix(o.stdout, "{") {
		return progress.ReplaceAllString(o.stderr, "")
	}
	return progress.ReplaceAllString(o.stderr+o.stdout, "")
}

// slipway runs a command against the account.
func (a *account) slipway(arguments string) outcome {
	a.t.Helper()
	ctx, cancel := context.WithTimeout(a.t.Context(), 10*time.Minute)
	defer cancel()
	program := exec.CommandContext(ctx, must(os.Executable()), "-test.run=^TestProgram$")
	program.Cancel = func() error { return program.Process.Signal(syscall.SIGQUIT) } // SIGQUIT makes a hung program print its goroutine stacks
	program.Dir = a.dir
	program.Env = append(emulated.Environment(a.dir, a.url, a.id), "NO_COLOR=1", "GOGC=400", "GOMEMLIMIT=1GiB",
		argumentsVariable+"="+arguments, timeVariable+"="+a.clock.Now().Add(time.Second).Format(time.RFC3339))
	var stdout, stderr bytes.Buffer
	program.Stdout, program.Stderr = &stdout, &stderr
	if err := program.Run(); err != nil && (ctx.Err() != nil || !errors.As(err, new(*exec.ExitError))) {
		a.t.Fatalf("slipway %s: %v\n%s", arguments, err, &stderr)
	}
	a.logf("slipway %s: exit code %d\n%s%s", arguments, program.ProcessState.ExitCode(), &stderr, &stdout)
	return outcome{program.ProcessState.ExitCode(), stdout.String(), stderr.String()}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
