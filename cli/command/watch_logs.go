package command

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/core/stackgroup"
	"github.com/slipway-cdk/slipway/internal/feature/functionlogs"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// watchedLogs shows the logs of the deployed stacks while the watch command waits for a file change. A nil watchedLogs shows nothing.
type watchedLogs struct {
	tail functionlogs.Tail
	// sources has the resources of each stack, as they were last read.
	sources map[runlog.StackRef][]functionlogs.Source
}

func newWatchedLogs(streams *views.Streams, clk clock.Clock) *watchedLogs {
	return &watchedLogs{sources: map[runlog.StackRef][]functionlogs.Source{}, tail: functionlogs.Tail{
		Clock: clk,
		Show: func(l functionlogs.Line) error {
			streams.LogEvent(l.Label, l.Time, l.Message)
			return nil
		},
		Warn: func(p functionlogs.Problem) {
			d := unreadableLogs(p)
			d.Next += " The watch goes on, and --no-logs turns the logs off."
			streams.Diagnostics(diag.Diagnostics{d})
		},
	}}
}

// update refreshes the list of the stacks' log groups after a deploy, even a failed deploy. The began argument is the deploy's start time.
func (l *watchedLogs) update(ctx context.Context, b *backend, stacks []*assembly.Stack, began time.Time) {
	reader := b.plane.Capabilities().FunctionLogs
	if l == nil || reader == nil {
		return
	}
	for _, s := range stacks {
		ref := locate.TargetOf(s, b.selector.Home)
		rec, err := b.stateIfDeployed(ctx, ref)
		var sources []functionlogs.Source
		if err == nil {
			sources, err = functionlogs.Sources(ctx, b.stateIfDeployed, ref, s.DisplayName, rec)
		}
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			b.streams.Diagnostics(diag.Diagnostics{{
				Severity: diag.Warning, Code: "log_group_unchecked", Stack: s.Name, Summary: "the stack's log groups are not known", Detail: err.Error(),
				Next: "The watch goes on, and looks for them again after the next deploy.",
			}})
		default:
			l.sources[ref] = sources
		}
	}
	var all []functionlogs.Source
	for _, ref := range slices.SortedFunc(maps.Keys(l.sources), stackgroup.Compare) {
		all = append(all, l.sources[ref]...)
	}
	groups, _ := functionlogs.Groups(all)
	l.tail.Set(groups, reader, began)
}

// show prints log events until the returned function is called. Nothing else may print in the meantime.
func (l *watchedLogs) show(ctx context.Context) (stop func()) {
	if l == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var following sync.WaitGroup
	following.Go(func() { _ = l.tail.Follow(ctx) }) // Its only error is that of ctx.
	return func() {
		cancel()
		following.Wait()
	}
}
