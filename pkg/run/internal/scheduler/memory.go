package scheduler

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/run/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// remembered is how many operations the runs have together that a process remembers, beside the one that it has decided last.
const remembered = 20000

// Memory keeps what the last decisions of a process have read and made, for the next one of the same run: documents that never change,
// and the operations, of which only those are read again that may have changed. It is taken out for a decision and put back once that
// stands, so that nothing is kept of one that has failed, or that another process has made. There are no secrets in it. The zero
// value is ready, and safe for concurrent use.
type Memory struct {
	mu   sync.Mutex
	runs []*past // the latest one last
}

// past is what a decision has left.
type past struct {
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

// take returns what decision n of a run has left, nil where this process has not made it.
func (m *Memory) take(runID string, n int) *past {
	if m == nil {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	i := slices.IndexFunc(m.runs, func(p *past) bool { return p.runID == runID })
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

// Remembers reports whether this process has made decision n of a run, and remembers it.
func (m *Memory) Remembers(runID string, n int) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.ContainsFunc(m.runs, func(p *past) bool { return p.runID == runID && p.number == n })
}

// Keep remembers a turn whose decision stands, as it has made it.
func (m *Memory) Keep(t *Turn) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.runs = slices.DeleteFunc(m.runs, func(p *past) bool { return p.runID == t.Header.RunID })
	size := 0
	for i := len(m.runs) - 1; i >= 0; i-- {
		if size += len(m.runs[i].ops); size > remembered {
			m.runs = slices.Delete(m.runs, 0, i+1)
			break
		}
	}
	m.runs = append(m.runs, &past{
		runID: t.Header.RunID, number: t.Number, last: t.Decision, request: t.Request, file: t.sealed, undo: t.Undo,
		ops: t.Ops, states: t.states, open: t.open, ended: t.ended, work: t.Work,
	})
}

// resume takes over what the decision before has left, and reads what others may have written since: the operations of its wave, and
// those that had not ended. Nobody else writes one, unless the run is fenced.
func (t *Turn) resume(ctx context.Context, p *past) error {
	t.Request, t.File, t.Last, t.Undo, t.Ops = p.request, p.file, p.last, p.undo, p.ops
	t.states, t.ended, t.Work = p.states, p.ended, p.work
	ids := slices.Clone(p.open)
	for _, item := range p.last.Step.Items {
		ids = append(ids, item.Op)
	}
	slices.Sort(ids)
	ids = slices.Compact(ids)
	var ops []runlog.Op
	var err error
	if few := len(t.Ops) / 4; len(ids) <= few {
		ops, err = runlog.Some(ctx, t.Runs.Store, t.Header.RunID, ids)
	} else {
		ops, err = t.Runs.Ops(ctx, t.Header.RunID)
	}
	if err != nil {
		return fmt.Errorf("reading the journal of run %s: %w", t.Header.RunID, err)
	}
	t.Recent = make([]runlog.Op, 0, len(ids))
	for _, op := range ops {
		// What has changed beside is taken as well, so that what was overlooked once is not for good.
		if _, asked := slices.BinarySearch(ids, op.OpID); asked || op.Version != t.Ops[op.OpID].Version {
			t.Ops[op.OpID] = op
			t.Recent = append(t.Recent, op)
			t.note(op)
		}
	}
	return nil
}

// note notes when an operation has ended, or that it may still change.
func (t *Turn) note(op runlog.Op) {
	if op.FinishedAt.After(t.ended) {
		t.ended = op.FinishedAt
	}
	if !op.Status.Ended() || retry.Due(op) {
		t.open = append(t.open, op.OpID)
	}
}

// Unended are the operations that have begun and not ended, or are to be tried again, in the order of their ids.
func (t *Turn) Unended() []string {
	ids := slices.Clone(t.open)
	slices.Sort(ids)
	return slices.DeleteFunc(slices.Compact(ids), func(id string) bool {
		op := t.Ops[id]
		return op.Status.Ended() && !retry.Due(op)
	})
}
