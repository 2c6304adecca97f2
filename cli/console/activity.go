package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/mode/runchanges"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// concurrentReads is how many runs have their summary or their events read at the same time.
const concurrentReads = 32

// activity caches the runs from which the console derives the status of stacks. A finished run never changes, so it is read only once. An
// activity is not safe for concurrent use.
type activity struct {
	log     *runchanges.History
	headers map[string]runlog.Header
	// absent is the set of run IDs for which no run is stored. Such a run has expired, or was performed by cdkd (another tool that uses the
	// same state format).
	absent map[string]bool
	// abandoned holds the IDs of the unfinished runs whose process has died.
	abandoned map[string]bool
	// examined is the time of the last search for abandoned runs, in Unix milliseconds.
	examined int64
	// changes counts the finished runs that have changed a stack. When the count increases, the console knows that its cached data about
	// stacks may be out of date.
	changes int
}

func newActivity(log *runchanges.History) *activity {
	return &activity{log: log, headers: map[string]runlog.Header{}, absent: map[string]bool{}}
}

func (a *activity) add(list ...runlog.Header) {
	for _, h := range list {
		if h.RunID == "" || a.headers[h.RunID].Status == runlog.StatusClosed {
			continue
		}
		a.headers[h.RunID] = h
		if h.Status == runlog.StatusClosed && changesRecords(h) {
			a.changes++
		}
	}
}

func (a *activity) list(ctx context.Context, f runlog.Filter) ([]runlog.Header, error) {
	list, err := a.log.Store.ListRuns(ctx, f)
	if err != nil {
		return nil, fmt.Errorf("listing the runs: %w", err)
	}
	return list, nil
}

// pollAll rereads the unfinished runs of all stacks. It also reads new runs, newest first, until it reaches a run that is already cached.
// It returns the runs that it has listed.
func (a *activity) pollAll(ctx context.Context) ([]runlog.Header, error) {
	wasOpen := a.open()
	open, err := a.list(ctx, runlog.Filter{Open: true})
	if err != nil {
		return nil, err
	}
	limit := newestPerPoll
	var newest []runlog.Header
	if len(a.headers) == 0 {
		limit = initialHeaders
	}
	for ; ; limit *= 4 {
		if newest, err = a.list(ctx, runlog.Filter{Limit: limit}); err != nil {
			return nil, err
		}
		if len(a.headers) == 0 || len(newest) < limit || limit >= maxListed || a.headers[newest[len(newest)-1].RunID].RunID != "" {
			break
		}
	}
	seen := slices.Concat(open, newest)
	stillOpen := collections.Set(collections.Map(open, func(run runlog.Header) string { return run.RunID }))
	var ended []string
	for _, run := range wasOpen {
		if stillOpen[run.RunID] {
			continue
		}
		// A command such as a drift check starts one child run for each stack. A child run has its parent's creation time, so a listing of
		// the newest runs may miss it. Remember each parent that has ended, so that its children can be listed by the parent's ID.
		ended = append(ended, run.RunID)
		if run.Kind == runlog.KindDeployment && run.Command != runlog.CommandPlan && purposeOf(run) != query {
			family, err := a.list(ctx, runlog.Filter{Root: run.RunID})
			if err != nil {
				return nil, err
			}
			seen = append(seen, family...)
		}
	}
	a.add(seen...)
	return seen, a.read(ctx, ended)
}

// fetch reads the summaries of the given runs, and of the deployments that those runs belong to. It skips a run that is already known to
// have finished or to be missing.
func (a *activity) fetch(ctx context.Context, ids []string) error {
	if err := a.read(ctx, ids); err != nil {
		return err
	}
	var roots []string
	for _, id := range ids {
		roots = append(roots, a.headers[id].Root)
	}
	return a.read(ctx, roots)
}

func (a *activity) read(ctx context.Context, ids []string) error {
	ids = slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
		return id == "" || a.absent[id] || a.headers[id].Status == runlog.StatusClosed || !plainID.MatchString(id)
	})
	ids = slices.Compact(slices.Sorted(slices.Values(ids)))
	found, err := readEach(ids, func(id string) (runlog.Header, error) {
		h, err := a.log.Header(ctx, id)
		if errors.Is(err, runlog.ErrNotFound) || format.IsRefused(err) {
			return runlog.Header{}, nil
		}
		return h, err
	})
	a.add(found...)
	if err != nil {
		return fmt.Errorf("reading the runs: %w", err)
	}
	var missing []string
	for i, id := range ids {
		if found[i].RunID == "" {
			missing = append(missing, id)
		}
	}
	direct, err := a.log.Find(ctx, missing)
	if err != nil {
		return fmt.Errorf("reading the runs of --direct: %w", err)
	}
	a.add(direct...)
	for _, id := range missing {
		if !a.log.IsDirect(id) {
			a.absent[id] = true
			delete(a.headers, id)
		}
	}
	return nil
}

// readEach reads the given IDs concurrently. If a read fails, readEach returns the error along with the results of the other reads.
func readEach[T any](ids []string, read func(id string) (T, error)) ([]T, error) {
	found := make([]T, len(ids))
	var group errgroup.Group
	group.SetLimit(concurrentReads)
	for i, id := range ids {
		group.Go(func() (err error) {
			found[i], err = read(id)
			return err
		})
	}
	return found, group.Wait()
}

// open returns the runs that had not ended when they were last read.
func (a *activity) open() (list []runlog.Header) {
	for _, h := range a.headers {
		if h.Status != runlog.StatusClosed {
			list = append(list, h)
		}
	}
	return list
}

// examine updates a.abandoned, the set of unfinished runs whose process has died. It calls the function in the dead argument to list them,
// at most once every examineEvery milliseconds.
func (a *activity) examine(ctx context.Context, dead func(context.Context) ([]runlog.Header, error), now int64) error {
	if dead == nil || now-a.examined <= examineEvery || len(a.open()) == 0 {
		return nil
	}
	list, err := dead(ctx)
	a.abandoned = map[string]bool{}
	a.examined = now
	for _, h := range list {
		a.abandoned[h.RunID] = true
	}
	return err
}

// root returns the summary of the deployment that the run h belongs to. A deployment has one such run for each stack. If the deployment is
// not known, root returns h.
func (a *activity) root(h runlog.Header) runlog.Header {
	if root, ok := a.headers[h.Root]; ok {
		return root
	}
	return h
}

// history is the runs of one stack, newest first.
type history struct {
	own []runlog.Header
	// unreached holds the deployments that include this stack but have not started to deploy it. Such a deployment is either still waiting,
	// or ended before it got to this stack.
	unreached []runlog.Header
}

// byStack groups the cached runs by stack. If the argument named only is not nil, byStack puts all runs under that one stack, which may be
// a nested stack.
func (a *activity) byStack(only *addrs.StackRef) map[addrs.StackRef]*history {
	type visit struct {
		root  string
		stack addrs.StackRef
	}
	all := map[addrs.StackRef]*history{}
	reached := map[visit]bool{}
	of := func(ref addrs.StackRef) *history {
		if all[ref] == nil {
			all[ref] = &history{}
		}
		return all[ref]
	}
	for _, h := range a.headers {
		if h.Stack.Name == "" || h.Failure.NotBegun() {
			continue
		}
		reached[visit{h.Root, h.Stack}] = true
		outer := h.Stack
		outer.Name = state.OutermostStack(outer.Name)
		if only != nil {
			outer = *only
		}
		s := of(outer)
		if outer == h.Stack {
			s.own = append(s.own, h)
		}
	}
	for _, h := range a.headers {
		for _, ref := range requested(h) {
			if !reached[visit{h.RunID, ref}] && (only == nil || *only == ref) {
				of(ref).unreached = append(of(ref).unreached, h)
			}
		}
	}
	for _, s := range all {
		slices.SortFunc(s.own, newestFirst)
		slices.SortFunc(s.unreached, newestFirst)
	}
	return all
}

// requested returns the stacks that a deployment was asked to deploy, as listed in its summary h. Release 0.2.0 did not record that list.
func requested(h runlog.Header) (list []addrs.StackRef) {
	if h.Audit != nil {
		for _, s := range h.Audit.Stacks {
			list = append(list, s.StackRef)
		}
	}
	return list
}

func newestFirst(a, b runlog.Header) int {
	return cmp.Or(cmp.Or(b.StartedAt, b.CreatedAt).Compare(cmp.Or(a.StartedAt, a.CreatedAt)), cmp.Compare(b.RunID, a.RunID))
}

// first returns the first run that matches, or nil.
func first(list []runlog.Header, matches func(runlog.Header) bool) *runlog.Header {
	if i := slices.IndexFunc(list, matches); i >= 0 {
		return &list[i]
	}
	return nil
}
