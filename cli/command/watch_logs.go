package command

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/report/functionlogs"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// watchedLogs shows the logs of the deployed stacks while the watch command waits for a file change. A nil watchedLogs shows nothing.
type watchedLogs struct {
	inv  *invocation
	tail functionlogs.Tail
	// readers is nil until the first deploy, and in the sandbox.
	readers logReaders
	// refused has the stacks whose state a control plane does not show to this caller. Each request for it would be another failed run.
	refused map[addrs.StackRef]bool
	// sources has the resources of each stack, as they were last read.
	sources map[addrs.StackRef][]functionlogs.Source
}

func newWatchedLogs(inv *invocation) *watchedLogs {
	streams := inv.Streams
	return &watchedLogs{inv: inv, refused: map[addrs.StackRef]bool{}, sources: map[addrs.StackRef][]functionlogs.Source{}, tail: functionlogs.Tail{
		Clock: inv.Clock,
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
	if l == nil || !l.open(ctx, b) {
		return
	}

	target := func(s *assembly.Stack) addrs.StackRef { return locate.TargetOf(s, b.selector.Home) }
	stacks = slices.DeleteFunc(slices.Clone(stacks), func(s *assembly.Stack) bool { return l.refused[target(s)] })
	states := deployedStates{}
	failure := b.readWithNested(ctx, states, collections.Map(stacks, target))
	for _, s := range stacks {
		ref := target(s)
		err := failure
		if failure != nil && len(stacks) > 1 { // The error may concern only another stack.
			err = b.readWithNested(ctx, states, []addrs.StackRef{ref})
		}
		switch {
		case ctx.Err() != nil:
			return
		case codes.InError(err, codes.NotAdmitted):
			l.refused[ref] = true
			b.Streams.Diagnostics(diag.Diagnostics{{
				Severity: diag.Warning, Code: "log_group_unchecked", Stack: s.Name, Summary: "the stack's logs are not shown",
				Detail: `your admission rule does not allow the command "state-pull", which finds the log groups`,
				Next:   "Ask the control plane's administrator for it. The watch goes on, and --no-logs turns the logs off.",
			}})
		case err != nil:
			b.Streams.Diagnostics(diag.Diagnostics{{
				Severity: diag.Warning, Code: "log_group_unchecked", Stack: s.Name, Summary: "the stack's log groups are not known", Detail: err.Error(),
				Next: "The watch goes on, and looks for them again after the next deploy.",
			}})
		default:
			l.sources[ref] = functionlogs.Sources(states, ref, s.DisplayName)
		}
	}
	var all []functionlogs.Source
	for _, ref := range slices.SortedFunc(maps.Keys(l.sources), stackgroup.Compare) {
		all = append(all, l.sources[ref]...)
	}
	groups, _ := functionlogs.Groups(functionlogs.WithoutTraffic(all))
	l.tail.Set(groups, l.readers, began)
}

// open opens the readers, unless they are open. It reports whether there are any.
func (l *watchedLogs) open(ctx context.Context, b *backend) bool {
	if l.readers != nil {
		return true
	}
	var err error
	if l.readers, err = openLogs(ctx, l.inv, b); err != nil && ctx.Err() == nil {
		b.Streams.Diagnostics(diag.Diagnostics{{
			Severity: diag.Warning, Code: "logs_unreadable", Summary: "the logs can't be read", Detail: err.Error(),
			Next: "The watch goes on, and tries again after the next deploy.",
		}})
	}
	return l.readers != nil
}

// show prints log events until the returned function is called. Nothing else may print in the meantime.
func (l *watchedLogs) show(ctx context.Context) (stop func()) {
	if l == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	login := l.inv.global.login
	login.instead.Store(&cancel) // The end of the login stops only the logs, because the user may log in again before the next save.
	var following sync.WaitGroup
	following.Go(func() {
		_ = l.tail.Follow(ctx) // Its only error is that of ctx.
		if ended, ok := errors.AsType[loginError](context.Cause(ctx)); ok {
			d := ended.LoginProblem()
			d.Severity = diag.Warning
			d.Next += " The watch goes on, and shows the logs again after the next deploy."
			l.inv.Streams.Diagnostics(diag.Diagnostics{d})
		}
	})
	return func() {
		cancel(nil)
		following.Wait()
		login.instead.Store(nil)
	}
}
