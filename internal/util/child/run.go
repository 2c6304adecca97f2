package child

import (
	"context"
	"errors"
	"io"
	"os/exec"
	"time"
)

const (
	// SilentFor is for how long a build may work without a word.
	SilentFor = 30 * time.Minute
	// grace is what a command that is asked to end has for it.
	grace = 3 * time.Second
)

// ErrSilent is the error of a command that was given up.
var ErrSilent = errors.New("it was abandoned")

// Command builds something.
type Command struct {
	// Env is added to the environment of this process.
	Line, Env []string
	Dir       string
	Stdin     io.Reader
	// Stdout gets what it prints there, Output both streams; nil is nobody.
	Stdout, Output io.Writer
	// Silence is for how long it may print nothing.
	Silence time.Duration
}

// Run runs it until it ends, or has been silent for too long. It returns the last that it has printed.
func (c Command) Run(ctx context.Context) (last string, err error) {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	timer := time.AfterFunc(c.Silence, func() { stop(ErrSilent) })
	defer timer.Stop()
	out := &Output{To: c.Output, Wrote: func() { timer.Reset(c.Silence) }}
	cmd := exec.CommandContext(ctx, c.Line[0], c.Line[1:]...)
	cmd.Dir, cmd.Stdin, cmd.Stdout, cmd.Stderr = c.Dir, c.Stdin, out, out
	if c.Stdout != nil {
		cmd.Stdout = io.MultiWriter(c.Stdout, out)
	}
	cmd.Env, cmd.WaitDelay = append(cmd.Environ(), c.Env...), grace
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
