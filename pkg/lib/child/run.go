package child

import (
	"context"
	"errors"
	"io"
	"os/exec"
	"time"
)

const (
	// SilentFor is how long a build command may run without printing anything before it is stopped.
	SilentFor = 30 * time.Minute
	// grace is how long a command has to exit after it was asked to stop.
	grace = 3 * time.Second
)

// ErrSilent is the error of a command that was stopped because it printed nothing for too long.
var ErrSilent = errors.New("it was abandoned")

// Command is an external program for Slipway to run, such as an image builder. It is stopped if it prints nothing for too long.
type Command struct {
	// Env holds environment variables for the command, in addition to those inherited from the current process.
	Line, Env []string
	Dir       string
	Stdin     io.Reader
	// Stdout and Stderr each receive one stream, and Output receives both. Each may be nil.
	Stdout, Stderr, Output io.Writer
	// Data, if it is set, receives standard output in place of those writers, and the returned output lacks it. It is for a stream that is
	// not text. The command always gets a pipe, because a confined program may not write to a file of ours.
	Data io.Writer
	// Silence is how long the command may run without printing anything.
	Silence time.Duration
}

// Run runs the command until it exits or has been silent for too long. It returns the end of the output.
func (c Command) Run(ctx context.Context) (last string, err error) {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	timer := time.AfterFunc(c.Silence, func() { stop(ErrSilent) })
	defer timer.Stop()
	out := &Output{To: c.Output, Wrote: func() { timer.Reset(c.Silence) }}
	cmd := exec.CommandContext(ctx, c.Line[0], c.Line[1:]...)
	cmd.Dir = c.Dir
	cmd.Stdin = c.Stdin
	cmd.Stdout = out
	cmd.Stderr = out
	if c.Stdout != nil {
		cmd.Stdout = io.MultiWriter(c.Stdout, out)
	}
	if c.Data != nil {
		cmd.Stdout = io.MultiWriter(c.Data, &Output{Wrote: out.Wrote})
	}
	if c.Stderr != nil {
		cmd.Stderr = io.MultiWriter(c.Stderr, out)
	}
	cmd.Env = append(cmd.Environ(), c.Env...)
	cmd.WaitDelay = grace
	Group(cmd)
	err = cmd.Run()
	if ctx.Err() != nil {
		Kill(cmd)
	}
	switch {
	case errors.Is(context.Cause(ctx), ErrSilent):
		err = ErrSilent
	case errors.Is(err, exec.ErrWaitDelay):
		err = nil
	}
	return out.Tail(), err
}
