package command

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// ErrInterrupted is the context's cancellation cause when the user presses Ctrl-C.
var ErrInterrupted = errors.New("interrupted")

// signalEcho is how long after a signal its copies may still arrive. The terminal sends Ctrl-C to every process of the job, and npm and
// the launcher each pass theirs on. timeout signals the command, and then its process group. A process can't tell those copies from a
// second Ctrl-C.
const signalEcho = time.Second

// interrupts notifies a command of a second Ctrl-C. The first one cancels the command's context.
type interrupts struct {
	// again is closed on the second Ctrl-C.
	again chan struct{}
	// awaited counts the runs for which a command handles the second Ctrl-C itself. While it is 0, a second Ctrl-C exits the process at once.
	awaited atomic.Int32
}

// interruptible returns a context that is cancelled by the first Ctrl-C or SIGTERM. The command can then stop its work, or tell the user
// which work continues. A second signal makes the command return at once, and a third exits the process unconditionally. Signals that
// follow another within signalEcho don't count.
func interruptible(ctx context.Context) (context.Context, *interrupts, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	in := &interrupts{again: make(chan struct{})}
	signals := make(chan os.Signal, 3)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	// A closed pipe must not end a deploy. SIGPIPE is caught instead of ignored, because child processes would inherit an ignored signal.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	next := withoutEchoes(signals, time.Now)
	go func() {
		next()
		cancel(ErrInterrupted)
		next()
		if in.awaited.Load() == 0 {
			os.Exit(ExitInterrupted)
		}
		close(in.again)
		next()
		os.Exit(ExitInterrupted)
	}()
	return ctx, in, func() { signal.Stop(signals) }
}

// withoutEchoes returns a function that waits for the next signal. It skips those that arrive within signalEcho of the last one that
// counted.
func withoutEchoes(signals <-chan os.Signal, now func() time.Time) (next func()) {
	var last time.Time
	return func() {
		for range signals {
			if at := now(); at.Sub(last) >= signalEcho {
				last = at
				return
			}
		}
	}
}

// cancelOnInterrupt cancels a run on the first Ctrl-C. On the second Ctrl-C, it stops following the run by calling the leave callback, and
// returns. It also returns when the done channel is closed. Messages for the user go to the say callback.
func (b *backend) cancelOnInterrupt(ctx context.Context, runID string, done <-chan struct{}, say func(string), leave func(error)) {
	var again <-chan struct{}
	if b.interrupts != nil {
		b.interrupts.awaited.Add(1)
		defer b.interrupts.awaited.Add(-1)
		again = b.interrupts.again
	}
	select {
	case <-done:
		return
	case <-ctx.Done():
	}
	if !errors.Is(context.Cause(ctx), ErrInterrupted) {
		leave(context.Cause(ctx))
		return
	}
	say("Interrupted: cancelling run " + runID + ".")
	switch err := b.plane.Cancel(context.WithoutCancel(ctx), runID, caller(b.Getenv)); {
	case errors.Is(err, run.ErrEnded):
		say("It is too late for that: " + err.Error() + ".")
	case err != nil:
		say("It could not be cancelled: " + err.Error() + ".")
	default:
		say(whatCancellingDoes)
	}
	say("Press Ctrl-C again to exit at once.")
	select {
	case <-done:
	case <-again:
		leave(ErrInterrupted)
	}
}

// watchOrCancel follows a run's events until the run ends. The first Ctrl-C cancels the run, but watchOrCancel keeps following it and then
// returns with interrupted set to true. After a second Ctrl-C, it returns ErrInterrupted at once.
func (pr *progress) watchOrCancel(ctx context.Context, plane plane.Plane, runID string) (root runlog.Header, interrupted bool, err error) {
	watching, leave := context.WithCancelCause(context.WithoutCancel(ctx))
	defer leave(nil)
	notices := make(chan string, 8)
	pr.follower.Notices = notices
	done := make(chan struct{})
	over := make(chan struct{})
	go func() {
		defer close(over)
		pr.cancelOnInterrupt(ctx, runID, done, func(text string) { notices <- text }, leave)
	}()
	root, err = watch(watching, plane, pr.follower, runID)
	close(done)
	<-over
	if cause := context.Cause(watching); err != nil && errors.Is(cause, ErrInterrupted) {
		err = cause
	}
	for len(notices) > 0 {
		pr.Streams.Notice("%s", <-notices)
	}
	return root, errors.Is(context.Cause(ctx), ErrInterrupted), err
}
