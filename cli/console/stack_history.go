package console

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/valuediff"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// pastRun is a run in the history of a stack.
type pastRun struct {
	heading
	// Rollback says what has become of the changes of a deploy that has not succeeded, or whose parent stack has not.
	Rollback string `json:"rollback,omitempty"`
}

// rollbackOf returns pastRun.Rollback for one of the stack's runs.
func rollbackOf(h runlog.Header, runs *history) string {
	if h.Command != runlog.CommandDeploy || h.Result == "" {
		return ""
	}

	// A parent rolls a nested stack back with a second run in the same deployment.
	nested := h.Stack != addrs.Outermost(h.Stack)
	reverting := first(runs.own, func(other runlog.Header) bool {
		return nested && other.Root == h.Root && other.Command == runlog.CommandRollback && other.Result != ""
	})
	reverting = cmp.Or(reverting, laterRollback(h, runs))
	switch {
	case h.Rollback == runlog.RollbackComplete || (reverting != nil && reverting.Result == runlog.ResultSucceeded):
		return "rolled back"
	case h.Rollback == runlog.RollbackIncomplete || reverting != nil:
		return "not completely rolled back"
	case h.Result != runlog.ResultFailed || h.Phase == plan.PhaseRollback:
		return "" // Release 0.5.0 has not recorded that a rollback was complete.
	case hasChanged(h.Counts, h.Nested):
		return "not rolled back"
	}
	return ""
}

// laterRollback returns the last `slipway rollback` of a failed deploy, or nil. A successful deploy ends the journal that it would use.
func laterRollback(h runlog.Header, runs *history) (rollback *runlog.Header) {
	if h.Result != runlog.ResultFailed {
		return nil
	}

	newer := runs.own[:max(slices.IndexFunc(runs.own, func(other runlog.Header) bool { return other.RunID == h.RunID }), 0)]
	for i, other := range slices.Backward(newer) {
		switch {
		case other.Command == runlog.CommandRollback && other.Result != "" && hasChanged(other.Counts, other.Nested):
			rollback = &newer[i]
		case other.Command == runlog.CommandDeploy && other.Result == runlog.ResultSucceeded:
			return rollback
		}
	}

	return rollback
}

func hasChanged(counts ...runlog.Counts) bool {
	return slices.ContainsFunc(counts, func(c runlog.Counts) bool { return c.Created+c.Updated+c.Replaced+c.Deleted+c.Unfinished > 0 })
}

// readOuterDeploy finds the last successful deploy of the outermost stack around a nested one.
func (w *watchedStack) readOuterDeploy(ctx context.Context, ref addrs.StackRef) error {
	outermost := addrs.Outermost(ref)
	if outermost == ref {
		return nil
	}

	limit := stackRunsPerPoll
	if !w.outerSearched {
		limit = initialStackRuns
	}
	runs, err := w.list(ctx, runlog.Filter{Stack: outermost, Limit: limit})
	if err != nil {
		return err
	}
	w.outerSearched = true

	slices.SortFunc(runs, newestFirst)
	deploy := first(runs, func(h runlog.Header) bool {
		return h.Command == runlog.CommandDeploy && h.Result == runlog.ResultSucceeded
	})
	if deploy == nil {
		return nil
	}
	w.outerDeploy = deploy
	return w.read(ctx, []string{deploy.Root})
}

// followOuterDeploy corrects the row of a nested stack that a later deploy has found up to date. Such a stack gets no run of its own.
func (w *watchedStack) followOuterDeploy(r *row, hasState bool) {
	deploy := w.outerDeploy
	if deploy == nil || r.Last == nil || r.Last.End == 0 || r.Last.End > millis(deploy.StartedAt) || !hasState || r.Problem != "" {
		return
	}
	r.Status = "deployed"
	r.Last = new(w.headingOf(*deploy))
}

// searchTerms returns the texts that each run's diff shows, for the runs in a stack's history. That reads all their events,
// so the page asks only once somebody searches.
func (s *Server) searchTerms(ctx context.Context, r *http.Request) (any, error) {
	ref := stackOf(r)
	w, release := s.stacks.acquire(ref.String())
	var runs []runlog.Header
	roots := map[string]runlog.Header{}
	if w.activity != nil {
		runs = slices.DeleteFunc(w.historyOf(ref).own, func(h runlog.Header) bool { return purposeOf(w.root(h)) != changing })
		for _, h := range runs {
			roots[h.RunID] = w.root(h)
		}
	}
	release()

	if err := s.history.Prefetch(ctx, runs); err != nil {
		return nil, err
	}
	ids := collections.Map(runs, func(h runlog.Header) string { return h.RunID })
	diffs, err := readEach(ids, func(id string) (runDiff, error) {
		list := changeList{log: s.history, timeline: timeline.New(id), root: roots[id]}
		if err := list.timeline.Refresh(ctx, s.history); err != nil {
			return runDiff{}, err
		}
		return list.read(ctx)
	})
	if err != nil {
		return nil, fmt.Errorf("searching the changes of the runs: %w", err)
	}

	return termsOf(ids, diffs), nil
}

// termsOf returns the words of some runs' diffs, which come newest first. A change is also found by the later names of its resource.
func termsOf(ids []string, diffs []runDiff) map[string][]string {
	terms := map[string][]string{}
	laterNames := map[string][]string{}
	for i, id := range ids {
		var words []string
		for _, c := range diffs[i].Changes {
			words = append(words, c.Stack, c.Name, c.LogicalID, c.Type, c.Action, string(c.Effect))
			words = append(words, c.Notes...)
			words = append(words, laterNames[c.Name]...)
			for _, d := range c.Properties {
				words = append(words, d.Path, d.Old, d.New)
				words = append(words, collections.Map(d.Lines, func(l valuediff.Line) string { return l.Text })...)
			}
		}
		terms[id] = collections.SortUnique(words)

		for _, c := range diffs[i].Changes {
			if c.formerName != "" {
				laterNames[c.formerName] = append([]string{c.Name}, laterNames[c.Name]...)
			}
		}
	}
	return terms
}
