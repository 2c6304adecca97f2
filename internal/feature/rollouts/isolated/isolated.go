// Package isolated runs the program of a rollout in a process of its own. Starlark bounds steps and not memory, and one step may
// take long: a driver that takes too much of either ends that process and nothing else. It has no environment, so no credentials.
//
// The process is this very program, started with Argument. It reads a Job and replays it; for each call that is not recorded it
// writes a line of JSON and reads the answer.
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

	"github.com/slipway-cdk/slipway/internal/util/child"
	"github.com/slipway-cdk/slipway/pkg/rollout"
)

const (
	// Memory is how many bytes the process may take.
	Memory = 256 << 20
	// patience is how long a program may compute between two calls.
	patience = time.Minute
)

// Job is a program and how far it has come.
type Job struct {
	Drivers   []rollout.Driver
	Arguments map[string]any
	Recorded  rollout.Replay
}

// Failure is a program that has failed or was stopped, and would be again.
type Failure struct {
	// Code is one of program_failed, program_too_long, program_too_large and nondeterminism.
	Code    string
	Message string
	// Lost: where the program was has gone with its process.
	Lost bool
}

// Error implements error.
func (f *Failure) Error() string { return f.Message }

// Runner replays a job, and goes on with a host. print gets what drivers print from then on. An error is the host's own, a
// *Failure, or one that another try may not meet.
type Runner func(ctx context.Context, job Job, host rollout.Host, print func(string)) error

var _, _ Runner = Run, Here

// Here is a Runner in this process, without the limits of one.
func Here(ctx context.Context, job Job, host rollout.Host, print func(string)) error {
	var ofHost error
	replayed := 0
	p, err := rollout.NewProgram(job.Drivers)
	if err == nil {
		err = p.Run(ctx, rollout.HostFunc(func(ctx context.Context, c rollout.Call) (answer any, _ error) {
			if c.Seq < len(job.Recorded) {
				replayed++
				return job.Recorded.Do(ctx, c)
			}
			answer, ofHost = host.Do(ctx, c)
			return answer, ofHost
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
	case ofHost != nil:
		return ofHost
	case err == nil || ctx.Err() != nil:
		return err
	case errors.Is(err, rollout.ErrChanged):
		return &Failure{Code: "nondeterminism", Message: err.Error()}
	case errors.Is(err, rollout.ErrTooLong):
		return &Failure{Code: "program_too_long", Message: err.Error()}
	}
	return &Failure{Code: "program_failed", Message: err.Error()}
}

// line is what the process says. One without a member is the good end of the program.
type line struct {
	Call    *rollout.Call `json:",omitempty"`
	Printed string        `json:",omitempty"`
	Failure *Failure      `json:",omitempty"`
}

// exhausted is how Go's runtime, and Serve, say that a process ends for want of memory.
var exhausted = regexp.MustCompile(`out of memory|cannot allocate memory|stack overflow|pthread_create failed`)

// Run is a Runner with a process of its own.
func Run(ctx context.Context, job Job, host rollout.Host, print func(string)) error {
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("finding this program, to run drivers with: %w", err)
	}
	var said strings.Builder // only by a process that dies
	cmd := exec.CommandContext(ctx, self, Argument)
	cmd.Args[0], cmd.Env, cmd.Stderr = os.Args[0], []string{"GOMAXPROCS=2", "MALLOC_ARENA_MAX=1"}, &said
	child.Group(cmd) // Ctrl-C is not for it
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		return fmt.Errorf("starting the process for drivers: %w", err)
	}
	var late atomic.Bool
	timer := time.AfterFunc(patience, func() { late.Store(true); child.Kill(cmd) })
	err = converse(in, out, job, print, func(c rollout.Call) (any, error) {
		timer.Stop()
		defer timer.Reset(patience)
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
		return &Failure{Code: "program_too_long", Message: fmt.Sprintf("the program has computed for %s without a call", patience), Lost: true}
	case exhausted.MatchString(said.String()):
		return &Failure{Code: "program_too_large", Message: fmt.Sprintf("the program takes more than %d MiB of memory", Memory>>20), Lost: true}
	}
	return fmt.Errorf("%w: %w: %.500s", err, ended, said.String())
}

var errGone = errors.New("the process for drivers has ended")

// converse hands the process its job and answers it until its program ends.
func converse(in io.Writer, out io.Reader, job Job, print func(string), do func(rollout.Call) (any, error)) error {
	to, from := json.NewEncoder(in), json.NewDecoder(out)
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
			answer, err := do(*l.Call)
			if err != nil {
				return err
			}
			unwritten = to.Encode(answer)
		}
	}
	return errGone
}
