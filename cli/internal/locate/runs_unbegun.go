package locate

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// WithUnbegun returns a run log that also lists, among the runs of a stack, the requests for it that wait or have ended before they began.
// A control plane creates the stack's own run only after the wait. Such a header is listed with the stack in its field Stack.
func WithUnbegun(plane Plane, log runlog.Store) runlog.Store {
	if plane.Capabilities().Reports == nil {
		return log
	}
	return unbegunLog{log}
}

type unbegunLog struct{ runlog.Store }

// ListRuns implements runlog.Store.
func (l unbegunLog) ListRuns(ctx context.Context, f runlog.Filter) ([]runlog.Header, error) {
	if f.Stack.Name == "" {
		return l.Store.ListRuns(ctx, f)
	}
	filters := []runlog.Filter{f, {Open: true}, {Limit: ListedRuns}}
	lists, err := parallel.Map(filters, func(f runlog.Filter) ([]runlog.Header, error) { return l.Store.ListRuns(ctx, f) })
	if err != nil {
		return nil, err
	}

	runs := lists[0]
	listed := collections.Set(collections.Map(runs, func(h runlog.Header) string { return h.Root }))
	within := Scope{Account: f.Stack.Account, Region: f.Stack.Region}
	for _, h := range slices.Concat(lists[1:]...) {
		if listed[h.RunID] || !isUnbegun(h) {
			continue
		}
		listed[h.RunID] = true
		for _, s := range h.Audit.Stacks {
			if s.Name == f.Stack.Name && within.Has(s.StackRef) {
				h.Stack = s.StackRef
				runs = append(runs, h)
			}
		}
	}

	NewestFirst(runs)
	return runs, nil
}

// isUnbegun reports whether a run is an admitted request for a change that has not begun. If such a run ends, its end is
// also stored as its start.
func isUnbegun(h runlog.Header) bool {
	if h.Kind != runlog.KindDeployment || h.Audit == nil || !h.StartedAt.Equal(h.FinishedAt) {
		return false
	}
	return !ChangesNothing(h) && !audit.IsDryRun(h.Audit) && !h.Failure.HasCode(codes.NotAdmitted)
}

// currentRun chooses among the runs of a stack, which are sorted newest first. It prefers the running one, and then one that waits.
func currentRun(ctx context.Context, log runlog.Store, stack string, runs []runlog.Header) (runlog.Header, error) {
	var waiting []string
	for _, h := range runs {
		switch {
		case h.Status == runlog.StatusClosed:
		case h.Status != runlog.StatusNew:
			return h, nil
		case isUnbegun(h):
			waiting = append(waiting, h.RunID)
		}
	}

	// This run waits for its turn in a deployment that is running.
	if i := slices.IndexFunc(runs, func(h runlog.Header) bool { return h.Status == runlog.StatusNew && h.Kind == runlog.KindStack }); i >= 0 {
		return runs[i], nil
	}

	switch waiting = slices.Compact(waiting); {
	case len(waiting) > 1:
		return runlog.Header{}, refusal("ambiguous_run", "several runs of stack "+stack+" wait", "Name one of them: "+Abridged(waiting)+".")
	case len(waiting) == 1:
		return log.Header(ctx, waiting[0])
	case isUnbegun(runs[0]):
		return log.Header(ctx, runs[0].RunID)
	}
	return runs[0], nil
}
