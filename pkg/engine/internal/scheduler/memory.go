package scheduler

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/claims"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// maxCachedOps limits the total number of operations in a Memory, not counting those of the most recent run.
const maxCachedOps = 20000

// Memory caches what a turn has read and computed, for the next turn of the same run in the same process. It holds the run's immutable
// documents and its operations, so the next turn rereads only the operations that may have changed. It contains no secrets.
//
// A turn removes its run's entry, and the entry is put back only after the decision is stored. The cache is therefore never used after a
// turn that failed, or after a decision that another process made.
//
// The zero value is ready to use, and Memory is safe for concurrent use.
type Memory struct {
	mu   sync.Mutex
	runs []*cachedTurn // the most recent one is last
	// saves has the background saves that no step has waited for yet, by run ID.
	saves map[string]*backgroundSave
	// planning and claiming are kept here because all engines of a process share their Memory.
	planning planner.Cache
	claiming claims.Batches
}

// ClaimBatches returns the batches of claims in the process that has this Memory.
func ClaimBatches(m *Memory) *claims.Batches { return &m.claiming }

// PlannerCache returns the planner's cache in the process that has this Memory.
func PlannerCache(m *Memory) *planner.Cache { return &m.planning }

// cachedTurn is what one turn passes to the next.
type cachedTurn struct {
	runID   string
	number  int
	last    Decision
	request request.Request
	file    planner.File
	undo    *plan.Plan
	ops     map[string]runlog.Op
	states  map[string]plan.OpState
	open    []string
	ended   time.Time
	work    any
}

// take removes the entry of a run. It returns the entry if it is from decision n, and nil otherwise.
func (m *Memory) take(runID string, n int) *cachedTurn {
	if m == nil {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	i := slices.IndexFunc(m.runs, func(p *cachedTurn) bool { return p.runID == runID })
	if i < 0 {
		return nil
	}
	p := m.runs[i]
	m.runs = slices.Delete(m.runs, i, i+1)
	if p.number != n {
		return nil
	}
	return p
}

// Remembers reports whether this process made decision n of a run and still has it cached.
func (m *Memory) Remembers(runID string, n int) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.ContainsFunc(m.runs, func(p *cachedTurn) bool { return p.runID == runID && p.number == n })
}

// Keep caches a turn. Call it only after the turn's own decision has been stored.
func (m *Memory) Keep(t *Turn) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.runs = slices.DeleteFunc(m.runs, func(p *cachedTurn) bool { return p.runID == t.Header.RunID })
	size := 0
	for i := len(m.runs) - 1; i >= 0; i-- {
		if size += len(m.runs[i].ops); size > maxCachedOps {
			m.runs = slices.Delete(m.runs, 0, i+1)
			break
		}
	}
	m.runs = append(m.runs, &cachedTurn{
		runID: t.Header.RunID, number: t.Number, last: t.Decision, request: t.Request, file: t.sealed, undo: t.Undo,
		ops: t.Ops, states: t.states, open: t.open, ended: t.ended, work: t.Work,
	})
}

// resume loads the turn from the cache, and rereads the operations that may have changed since: those of the last wave and those that had
// not ended. No other operation is written unless the run has been fenced.
func (t *Turn) resume(ctx context.Context, p *cachedTurn) error {
	t.Request = p.request
	t.File = p.file
	t.Last = p.last
	t.Undo = p.undo
	t.Ops = p.ops
	t.states = p.states
	t.ended = p.ended
	t.Work = p.work
	ids := slices.Concat(p.open, p.last.Links)
	for _, item := range p.last.Step.Items {
		ids = append(ids, item.Op)
	}
	ids = collections.SortUnique(ids)
	var ops []runlog.Op
	var err error
	if few := len(t.Ops) / 4; len(ids) <= few {
		ops, err = t.Runs.OpsByID(ctx, t.Header.RunID, ids)
	} else {
		ops, err = t.Runs.Ops(ctx, t.Header.RunID)
	}
	if err != nil {
		return fmt.Errorf("reading the journal of run %s: %w", t.Header.RunID, err)
	}
	t.Recent = make([]runlog.Op, 0, len(ids))
	for _, op := range ops {
		// Any other operation with a new version is updated too, so that a missed change does not stay missed.
		if _, requested := slices.BinarySearch(ids, op.OpID); requested || op.Version != t.Ops[op.OpID].Version {
			t.Ops[op.OpID] = op
			t.Recent = append(t.Recent, op)
			t.track(op)
		}
	}
	return nil
}

// track updates the time at which the latest operation ended, and adds op to the open operations if it may still change.
func (t *Turn) track(op runlog.Op) {
	if op.FinishedAt.After(t.ended) {
		t.ended = op.FinishedAt
	}
	if op.StoppingSince.After(t.ended) { // It is likely to end soon, so the polls must not be rare.
		t.ended = op.StoppingSince
	}
	if !op.Status.Ended() || retry.Due(op) {
		t.open = append(t.open, op.OpID)
	}
}

// Unended returns the sorted IDs of the operations that are in flight or will be retried.
func (t *Turn) Unended() []string {
	ids := slices.Clone(t.open)
	return slices.DeleteFunc(collections.SortUnique(ids), func(id string) bool {
		op := t.Ops[id]
		return op.Status.Ended() && !retry.Due(op)
	})
}
