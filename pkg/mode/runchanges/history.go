package runchanges

import (
	"context"
	"slices"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// History is a control plane's run log together with the finished runs of --direct in its state bucket. Each query for those costs an
// execution, so it has only the ones that Find has returned. It reads their events and operations when they are needed.
//
// In the other modes, it is the plain run log. It is safe for concurrent use.
type History struct {
	runlog.Store
	// view is nil if there is nothing to query.
	view stackview.Source

	mu     sync.Mutex
	direct map[string]stackview.DirectRun
	// detailed has the runs whose events and operations have been read, and complete has the deployments that have been read whole.
	detailed, complete map[string]bool
}

// NewHistory returns the history of a mode.
func NewHistory(p plane.Plane) *History {
	h := &History{Store: p.Log(), direct: map[string]stackview.DirectRun{}, detailed: map[string]bool{}, complete: map[string]bool{}}
	if queries := p.Capabilities().Queries; queries != nil {
		h.view = queries.View
	}
	return h
}

// Find adds the runs of --direct that have one of the IDs or one of the stacks, and returns them with their deployments. Only the
// non-empty fields of a stack must match.
func (h *History) Find(ctx context.Context, runIDs []string, stacks ...addrs.StackRef) (found []runlog.Header, err error) {
	for h.view != nil && len(runIDs)+len(stacks) > 0 {
		some := runIDs[:min(len(runIDs), stackview.MaxReads)]
		runs, err := h.query(ctx, stackview.Query{Subject: stackview.DirectRuns, Runs: some, Stacks: stacks})
		if err != nil {
			return found, err
		}
		found = append(found, collections.Map(runs, func(r stackview.DirectRun) runlog.Header { return r.Header })...)
		runIDs = runIDs[len(some):]
		stacks = nil
	}
	return found, nil
}

// Prefetch reads the events of those runs that are of --direct, with few queries.
func (h *History) Prefetch(ctx context.Context, runs []runlog.Header) error {
	var runIDs []string
	for _, run := range runs {
		if h.IsDirect(run.RunID) {
			runIDs = append(runIDs, run.RunID)
		}
	}
	for some := range slices.Chunk(runIDs, stackview.MaxReads) {
		if _, err := h.query(ctx, stackview.Query{Subject: stackview.DirectEvents, Runs: some}); err != nil {
			return err
		}
	}
	return nil
}

func (h *History) query(ctx context.Context, q stackview.Query) ([]stackview.DirectRun, error) {
	response, err := h.view(ctx, q)
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, run := range response.Direct {
		if id := run.Header.RunID; !h.detailed[id] {
			h.direct[id] = run
			h.detailed[id] = q.Subject != stackview.DirectRuns
		}
		if q.Subject == stackview.DirectDeployment {
			h.complete[run.Header.Root] = true
		}
	}
	return response.Direct, err
}

// lookUp returns a run of --direct as far as it has been read. Its header is zero if Find has not returned it.
func (h *History) lookUp(runID string) (run stackview.DirectRun, detailed, complete bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	run = h.direct[runID]
	return run, h.detailed[runID], h.complete[run.Header.Root]
}

// IsDirect reports whether a run has bypassed the control plane.
func (h *History) IsDirect(runID string) bool {
	run, _, _ := h.lookUp(runID)
	return run.Header.RunID != ""
}

// details returns a run of --direct with its events and operations. It reads the whole deployment, because they refer to its other runs.
func (h *History) details(ctx context.Context, runID string) (run stackview.DirectRun, err error) {
	if _, detailed, _ := h.lookUp(runID); !detailed {
		_, err = h.query(ctx, stackview.Query{Subject: stackview.DirectDeployment, Runs: []string{runID}})
	}
	run, _, _ = h.lookUp(runID)
	return run, err
}

// Header implements runlog.Store.
func (h *History) Header(ctx context.Context, runID string) (runlog.Header, error) {
	if run, _, _ := h.lookUp(runID); run.Header.RunID != "" {
		return run.Header, nil
	}
	return h.Store.Header(ctx, runID)
}

// UncachedHeader implements runlog.Store.
func (h *History) UncachedHeader(ctx context.Context, runID string) (runlog.Header, error) {
	if h.IsDirect(runID) {
		return h.Header(ctx, runID) // The run has finished, so its header can't be stale.
	}
	return h.Store.UncachedHeader(ctx, runID)
}

// Events implements runlog.Store.
func (h *History) Events(ctx context.Context, runID, after string) ([]runlog.Event, error) {
	if !h.IsDirect(runID) {
		return h.Store.Events(ctx, runID, after)
	}
	run, err := h.details(ctx, runID)
	return slices.DeleteFunc(slices.Clone(run.Events), func(e runlog.Event) bool { return e.ID <= after }), err
}

// Ops implements runlog.Store.
func (h *History) Ops(ctx context.Context, runID string) ([]runlog.Op, error) {
	if !h.IsDirect(runID) {
		return h.Store.Ops(ctx, runID)
	}
	run, err := h.details(ctx, runID)
	return slices.Clone(run.Ops), err
}

// OpsByID implements runlog.Store. It returns all operations of the run.
func (h *History) OpsByID(ctx context.Context, runID string, _ []string) ([]runlog.Op, error) {
	return h.Ops(ctx, runID)
}

// ListRuns implements runlog.Store. The filter's limit applies only to the control plane's runs, so that the callers' own queries, which
// are runs too, can't push a run of --direct out of the list.
func (h *History) ListRuns(ctx context.Context, f runlog.Filter) ([]runlog.Header, error) {
	if root, _, complete := h.lookUp(f.Root); root.Header.RunID != "" && !complete {
		if _, err := h.query(ctx, stackview.Query{Subject: stackview.DirectDeployment, Runs: []string{f.Root}}); err != nil {
			return nil, err
		}
	}
	list, err := h.Store.ListRuns(ctx, f)
	if err != nil || f.Open {
		return list, err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, run := range h.direct {
		if selects(f, run.Header) {
			list = append(list, run.Header)
		}
	}
	slices.SortStableFunc(list, func(a, b runlog.Header) int { return b.CreatedAt.Compare(a.CreatedAt) })
	return list, nil
}

func selects(f runlog.Filter, h runlog.Header) bool {
	matches := func(want, have string) bool { return want == "" || want == have }
	inStack := matches(f.Stack.Name, h.Stack.Name) && matches(f.Stack.Account, h.Stack.Account) && matches(f.Stack.Region, h.Stack.Region)
	inPeriod := !h.CreatedAt.Before(f.Since) && (f.Before.IsZero() || h.CreatedAt.Before(f.Before))
	return inStack && inPeriod && matches(f.Root, h.Root)
}
