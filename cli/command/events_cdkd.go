package command

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// sharedLog is a run log that also lists runs that it finds in a stack's history files in the state bucket. Those runs were made by cdkd
// (another deploy tool with the same state format), or by other Slipway modes and control planes that share the bucket.
type sharedLog struct {
	runlog.Store
	states stackstate.Bucket
	// others may be read only after a call of found.
	others map[string]runlog.Header
	// found waits for the search of the history files, and warns once if that has failed.
	found func()
	// reported holds the history events that were fetched through a control plane, by run ID.
	reported map[string][]state.DeploymentEvent
}

// logWithCdkdRuns returns a run log that also lists the runs in the stack's history files, such as those of the cdkd tool. If the command
// uses a control plane, the CLI can't read those files itself and must start an extra run to fetch them. It does so only if asked is true,
// which means that the user passed --cdkd.
func logWithCdkdRuns(ctx context.Context, b *backend, stack string, asked bool) (runlog.Store, error) {
	log := sharedLog{Store: b.plane.Log(), states: locate.StatesOf(b.plane), others: map[string]runlog.Header{}, reported: map[string][]state.DeploymentEvent{}}
	log.found = func() {}
	if b.plane.Capabilities().Reports == nil {
		within := b.selector.Scope
		searched := log
		finding := parallel.Start(func() (any, error) { return nil, searched.find(ctx, b.plane.States().Objects, stack, within) })

		var warning sync.Once
		log.found = func() {
			if _, err := finding.Result(); err != nil {
				warning.Do(func() { b.Streams.Notice("Runs of cdkd are left out: %v", err) })
			}
		}
		return log, nil
	}
	if !asked {
		return log, nil
	}
	ref, err := b.selector.Scope.Guess(ctx, b.plane, stack)
	if err != nil {
		return log, err
	}
	out, err := runTask[[]tasks.PastRun](ctx, b, taskCall{command: tasks.History, stacks: []*assembly.Stack{locate.StackAt(ref)}, dryRun: true})
	if err != nil || out.Report == nil {
		return log, cmp.Or(err, headerDiagnostics(out.Header).Err())
	}
	for _, past := range *out.Report {
		ref.Region = past.Region
		log.add(addrs.StateAddress{StackRef: ref}, past.Run)
		log.reported[past.Run.RunID] = past.Events
	}
	return log, out.end(b.Streams, false)
}

func (l sharedLog) add(at addrs.StateAddress, r state.DeploymentRun) {
	l.others[r.RunID] = runlog.Header{
		RunID: r.RunID, Root: r.RunID, Kind: runlog.KindStack, Command: runlog.Command(state.Printable(r.Command)),
		Stack: at.StackRef, AccountPrefix: at.AccountPrefix, Status: runlog.StatusClosed, Result: runlog.Result(state.Printable(r.Result)),
		CreatedAt: cdkdTime(r.StartedAt), StartedAt: cdkdTime(r.StartedAt), FinishedAt: cdkdTime(r.FinishedAt),
	}
}

// find adds the runs from the history files of every stack with the given name.
func (l sharedLog) find(ctx context.Context, objects objectstore.Store, stack string, within locate.Scope) error {
	found, err := within.List(ctx, l.states, func(ctx context.Context) ([]addrs.StateAddress, error) { return l.histories(ctx, objects, stack) }, stack)
	if err != nil {
		return err
	}
	for _, at := range found {
		index, _, err := l.states.Of(at).LoadDeployments(ctx)
		if err != nil {
			return err
		}
		for _, r := range index.Runs {
			l.add(at, r)
		}
	}
	return nil
}

// histories returns the stacks with the given name that may have history files. A stack qualifies if it has a state file. A destroyed stack
// also qualifies if its history files are still in the state bucket, where the cdkd tool would store them.
func (l sharedLog) histories(ctx context.Context, objects objectstore.Store, stack string) ([]addrs.StateAddress, error) {
	folder := layout.DeploymentEvents.Prefix(l.states.Prefix(), stack)
	listing := parallel.Start(func() ([]objectstore.Info, error) { return objects.List(ctx, folder, objectstore.Bounds{}) })
	defer listing.Wait()

	found, err := locate.Scope{}.Deployed(ctx, l.states, stack)
	if err != nil {
		return nil, err
	}
	files, err := listing.Result()
	if err != nil {
		return nil, err
	}

	for _, file := range files {
		region, _, _ := strings.Cut(strings.TrimPrefix(file.Key, folder), "/")
		ok := strings.HasPrefix(file.Key, layout.DeploymentEvents.Prefix(l.states.Prefix(), stack, region))
		if ok && !slices.ContainsFunc(found, func(at addrs.StateAddress) bool { return !at.AccountPrefix && at.Region == region }) {
			found = append(found, addrs.StateAddress{StackRef: addrs.StackRef{Account: l.states.Account(), Region: region, Name: stack}})
		}
	}
	return found, nil
}

// cdkdTime parses a timestamp of cdkd. It returns the zero time if the text is empty or invalid.
func cdkdTime(text string) time.Time {
	t, _ := time.Parse(time.RFC3339Nano, text)
	return t
}

// ListRuns implements runlog.Store.
func (l sharedLog) ListRuns(ctx context.Context, f runlog.Filter) ([]runlog.Header, error) {
	runs, err := l.Store.ListRuns(ctx, f)
	l.found()
	own := len(runs)
	for id, h := range l.others {
		if h.Stack.Name == f.Stack.Name && !slices.ContainsFunc(runs, func(own runlog.Header) bool { return own.RunID == id }) {
			runs = append(runs, h)
		}
	}
	if len(runs) > own {
		slices.SortFunc(runs, func(a, b runlog.Header) int { return cmp.Compare(b.RunID, a.RunID) })
	}
	return runs, err
}

// Header implements runlog.Store.
func (l sharedLog) Header(ctx context.Context, runID string) (runlog.Header, error) {
	h, err := l.Store.Header(ctx, runID)
	l.found()
	if other, known := l.others[runID]; known && errors.Is(err, runlog.ErrNotFound) {
		return other, nil
	}
	return h, err
}

// UncachedHeader implements runlog.Store.
func (l sharedLog) UncachedHeader(ctx context.Context, runID string) (runlog.Header, error) {
	h, err := l.Store.UncachedHeader(ctx, runID)
	l.found()
	if other, known := l.others[runID]; known && errors.Is(err, runlog.ErrNotFound) {
		return other, nil
	}
	return h, err
}

// Events implements runlog.Store.
func (l sharedLog) Events(ctx context.Context, runID, after string) ([]runlog.Event, error) {
	events, err := l.Store.Events(ctx, runID, after)
	l.found()
	h, known := l.others[runID]
	if !known || len(events) > 0 || err != nil && !errors.Is(err, runlog.ErrNotFound) {
		return events, err
	}
	stored, reported := l.reported[runID]
	err = nil
	if !reported {
		stored, err = l.states.Of(h.State()).LoadDeploymentEvents(ctx, runID)
	}
	for i, d := range stored {
		events = append(events, cdkdEvent(h, i, d))
	}
	return events, err
}

// cdkdEvent converts the nth event of a cdkd run to a run log event.
func cdkdEvent(h runlog.Header, n int, d state.DeploymentEvent) runlog.Event {
	e := runlog.Event{
		Version: runlog.EventVersion, Type: runlog.EventType(d.EventType), Time: cdkdTime(d.Timestamp), RunID: h.RunID, Root: h.RunID,
		Stack: d.StackName, Account: h.Stack.Account, Region: h.Stack.Region, Command: h.Command, LogicalID: d.LogicalID, ResourceType: d.ResourceType,
		Action: strings.ToLower(d.Operation), PhysicalID: d.PhysicalID, Message: d.Reason, Result: runlog.Result(d.Result),
	}
	e.ID = runlog.EventID(n, cmp.Or(d.LogicalID, "run"), e.Type, 1)
	if d.CdkdVersion != "" && e.Message == "" {
		e.Message = "by cdkd " + d.CdkdVersion
	}
	if d.DurationMs != nil {
		e.DurationMs = *d.DurationMs
	}
	if c := d.Counts; c != nil {
		e.Counts = &runlog.Counts{Created: c.Created, Updated: c.Updated, Deleted: c.Deleted, Failed: c.Failed, Skipped: c.Skipped}
	}
	if f := d.Error; f != nil {
		e.Error = &runlog.OpError{Kind: provider.KindFailed, Code: f.AWSErrorCode, Message: f.Message, RequestID: f.RequestID}
	}
	return e
}
