// Package isolated runs a rollout's Starlark program in a child process. The interpreter limits the number of execution steps, but not
// memory use or the duration of a step. If a driver uses too much memory or time, only the child process dies. The child inherits no
// environment variables, so it can't read credentials from them.
//
// The child is the current executable, started with the flag in Argument. It reads a Job and runs the program, using the recorded results
// of earlier calls. It sends each new call to the parent as a line of JSON, and reads back the result.
package isolated

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/child"
	"github.com/slipway-cdk/slipway/pkg/rollout"
)

const (
	// Memory is the memory limit of the child process, in bytes.
	Memory = 256 << 20
	// computeTimeout is how long the Starlark program may run without making a call to the parent process.
	computeTimeout = time.Minute
)

// Job is what is needed to run a rollout's Starlark program: the code, its arguments, and the recorded results of the calls that it has
// made so far.
type Job struct {
	// Release names the Slipway release whose copy of the rollout's Starlark code runs the job (see rollout.Release). It is "" for the
	// current release.
	Release   string
	Drivers   []rollout.Driver
	Arguments map[string]any
	Recorded  rollout.Replay
}

// JobFor returns a Job that runs the rollout program with the given hash, or false if this executable does not have that program. A program
// consists of one release's Starlark code and of drivers (Starlark modules that implement step types). userDrivers are the drivers that the
// user supplied. The caller must set the Job's Arguments and Recorded fields.
func JobFor(hash string, userDrivers []rollout.Driver) (Job, bool) {
	release, ok := rollout.Select(hash, userDrivers)
	if !ok {
		return Job{}, false
	}
	return Job{Release: release.Name, Drivers: release.Drivers(userDrivers)}, true
}

// Failure is the error returned when a rollout's Starlark program fails or exceeds a limit. A retry would fail in the same way.
type Failure struct {
	// Code is one of program_failed, program_too_long, program_too_large, program_changed and nondeterminism.
	Code    string
	Message string
	// Lost is true if the child process was terminated. It is then unknown where in the program the failure occurred.
	Lost bool
	// NoDeploy is true if the error was rollout.ErrNoDeploy, which can't be passed between processes itself.
	NoDeploy bool
}

// Is reports whether the failure stands for the given error.
func (f *Failure) Is(err error) bool { return f.NoDeploy && err == rollout.ErrNoDeploy }

// Error implements error.
func (f *Failure) Error() string { return f.Message }

// Runner runs a job's Starlark program from the start. A call that was made before gets its recorded result, and a new call is passed to
// host. The print callback receives only the lines that are printed after the last recorded call. The error is an error from host, a
// *Failure, or another error that may be transient.
type Runner func(ctx context.Context, job Job, host rollout.Host, print func(string)) error

// Default is the Runner of the command line. Its tests replace it with Here where a command runs in the test's own process, because
// starting a child for each step of a rollout would take most of their time.
var Default Runner = Run

// Here is a Runner that runs the program in this process, without the limits on memory and time.
func Here(ctx context.Context, job Job, host rollout.Host, print func(string)) error {
	release, ok := rollout.ReleaseNamed(job.Release)
	if !ok {
		return &Failure{Code: "program_changed", Message: "this executable does not have the program of release " + job.Release}
	}
	var hostErr error
	replayed := 0
	p, err := release.NewProgram(job.Drivers)
	if err == nil {
		err = p.Run(ctx, rollout.HostFunc(func(ctx context.Context, c rollout.Call) (response any, _ error) {
			if c.Seq < len(job.Recorded) {
				replayed++
				return job.Recorded.Do(ctx, c)
			}
			response, hostErr = host.Do(ctx, c)
			return response, hostErr
		}), job.Arguments, func(at, text string) {
			if at != "" && replayed == len(job.Recorded) {
				print(at + ": " + text)
			}
		})
	}
	if err == nil && replayed < len(job.Recorded) {
		err = fmt.Errorf("it ends after %d of %d calls: %w", replayed, len(job.Recorded), rollout.ErrChanged)
	}
	switch {
	case hostErr != nil:
		return hostErr
	case err == nil || ctx.Err() != nil:
		return err
	case errors.Is(err, rollout.ErrChanged):
		return &Failure{Code: "nondeterminism", Message: err.Error()}
	case errors.Is(err, rollout.ErrTooLong):
		return &Failure{Code: "program_too_long", Message: err.Error()}
	}
	return &Failure{Code: "program_failed", Message: err.Error(), NoDeploy: errors.Is(err, rollout.ErrNoDeploy)}
}

// line is a message from the child process. A message with no field set means that the program has succeeded.
type line struct {
	Call    *rollout.Call `json:",omitempty"`
	Printed string        `json:",omitempty"`
	Failure *Failure      `json:",omitempty"`
}

// outOfMemoryPattern matches what the Go runtime or Serve prints when the process runs out of memory.
var outOfMemoryPattern = regexp.MustCompile(`out of memory|cannot allocate memory|stack overflow|pthread_create failed`)

// Run is a Runner that uses a child process.
func Run(ctx context.Context, job Job, host rollout.Host, print func(string)) error {
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("finding this program, to run drivers with: %w", err)
	}
	var stderr strings.Builder // the child process writes to stderr only if it crashes
	cmd := exec.CommandContext(ctx, self, Argument)
	cmd.Args[0] = os.Args[0]
	cmd.Env = []string{"GOMAXPROCS=2", "MALLOC_ARENA_MAX=1"}
	cmd.Stderr = &stderr
	// Start the child in its own process group, so that Ctrl-C does not reach it.
	child.Group(cmd)
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		return fmt.Errorf("starting the process for drivers: %w", err)
	}
	var late atomic.Bool
	timer := time.AfterFunc(computeTimeout, func() { late.Store(true); child.Kill(cmd) })
	err = runJob(in, out, job, print, func(c rollout.Call) (any, error) {
		timer.Stop()
		defer timer.Reset(computeTimeout)
		return host.Do(ctx, c)
	})
	timer.Stop()
	child.Kill(cmd)
	ended := cmd.Wait()
	switch {
	case !errors.Is(err, errGone):
		return err
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case late.Load():
		return &Failure{Code: "program_too_long", Message: fmt.Sprintf("the program has computed for %s without a call", computeTimeout), Lost: true}
	case outOfMemoryPattern.MatchString(stderr.String()):
		return &Failure{Code: "program_too_large", Message: fmt.Sprintf("the program takes more than %d MiB of memory", Memory>>20), Lost: true}
	}
	return fmt.Errorf("%w: %w: %.500s", err, ended, stderr.String())
}

var errGone = errors.New("the process for drivers has ended")

// runJob sends the job to the child process and serves its calls until the program ends.
func runJob(in io.Writer, out io.Reader, job Job, print func(string), do func(rollout.Call) (any, error)) error {
	to := json.NewEncoder(in)
	from := json.NewDecoder(out)
	from.UseNumber()
	for unwritten := to.Encode(job); unwritten == nil; {
		var l line
		switch err := from.Decode(&l); {
		case err != nil:
			return errGone
		case l.Printed != "":
			print(l.Printed)
		case l.Failure != nil:
			return l.Failure
		case l.Call == nil:
			return nil
		default:
			response, err := do(*l.Call)
			if err != nil {
				return err
			}
			unwritten = to.Encode(response)
		}
	}
	return errGone
}
