package command

import (
	"context"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/feature/functionlogs"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/diag"
)

// watchedLogs shows the logs of the deployed functions while the watch command waits for a file change. A nil watchedLogs shows nothing.
type watchedLogs struct {
	tail functionlogs.Tail
}

func newWatchedLogs(streams *views.Streams, clk clock.Clock) *watchedLogs {
	return &watchedLogs{tail: functionlogs.Tail{
		Clock: clk,
		Show:  func(label string, e functionlogs.Event) { streams.LogEvent(label, e.Time, e.Message) },
		Warn:  func(d diag.Diagnostic) { streams.Diagnostics(diag.Diagnostics{d}) },
	}}
}

// update refreshes the list of the stacks' functions after a deploy, even a failed deploy. The began argument is the deploy's start time.
func (l *watchedLogs) update(ctx context.Context, b *backend, stacks []*assembly.Stack, began time.Time) {
	reader := b.plane.Capabilities().FunctionLogs
	if l == nil || reader == nil {
		return
	}
	states := locate.StatesOf(b.plane)
	for _, s := range stacks {
		ref := locate.TargetOf(s, b.selector.Home)
		files, err := states.Find(ctx, ref)
		var groups map[string]string
		if err == nil {
			groups, err = functionlogs.Groups(ctx, states, files.StateAddress)
		}
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			l.tail.Warn(diag.Diagnostic{
				Severity: diag.Warning, Code: "log_group_unchecked", Stack: s.Name, Summary: "the log groups of the stack's functions are not known", Detail: err.Error(),
				Next: "The watch goes on, and looks for them again after the next deploy.",
			})
		default:
			l.tail.Set(ref, groups, reader(ref), began)
		}
	}
}

// show prints log events until the returned function is called. Nothing else may print in the meantime.
func (l *watchedLogs) show(ctx context.Context) (stop func()) {
	if l == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var following sync.WaitGroup
	following.Go(func() { l.tail.Follow(ctx) })
	return func() {
		cancel()
		following.Wait()
	}
}
