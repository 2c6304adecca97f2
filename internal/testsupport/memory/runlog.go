package memory

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// RunLog is a runlog.Store that keeps each run's status, operations and events in memory.
type RunLog struct {
	mu    sync.Mutex
	runs  map[string]*entries
	heads map[addrs.StackRef]string
}

// entries holds the stored data of one run. Its operations and events are kept in encoded form, as the real implementations of runlog.Store
// keep them.
type entries struct {
	header      runlog.Header // header.Version is 0 until the run is created.
	ops, events map[string][]byte
	versions    map[string]int64 // versions holds the version number of each operation, by operation ID.
}

// of returns the stored data of the run with the given ID. It creates an empty entry if the run is unknown.
func (m *RunLog) of(runID string) *entries {
	if m.runs == nil {
		m.runs = map[string]*entries{}
		m.heads = map[addrs.StackRef]string{}
	}
	if m.runs[runID] == nil {
		m.runs[runID] = &entries{ops: map[string][]byte{}, events: map[string][]byte{}, versions: map[string]int64{}}
	}
	return m.runs[runID]
}

// Clone returns an independent copy of the run log.
func (m *RunLog) Clone() *RunLog {
	m.mu.Lock()
	defer m.mu.Unlock()
	out := &RunLog{runs: map[string]*entries{}, heads: maps.Clone(m.heads)}
	for id, e := range m.runs {
		out.runs[id] = &entries{e.header, maps.Clone(e.ops), maps.Clone(e.events), maps.Clone(e.versions)}
	}
	return out
}

// cloneHeader copies a run's summary, so that a caller can't change the stored one. Copying it by encoding and decoding would slow down the
// simulation tests.
func cloneHeader(h runlog.Header) runlog.Header {
	h.Diagnostics = slices.Clone(h.Diagnostics)
	if h.Failure != nil {
		failure := *h.Failure
		h.Failure = &failure
	}
	return h
}

// CreateRun implements runlog.Store.
func (m *RunLog) CreateRun(_ context.Context, h runlog.Header) (runlog.Header, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch e := m.of(h.RunID); {
	case h.RunID == "":
		return runlog.Header{}, errors.New("the header has no run id")
	case e.header.Version != 0:
		return runlog.Header{}, runlog.ErrExists
	default:
		h.Version = 1
		e.header = cloneHeader(h)
		return h, nil
	}
}

// Header implements runlog.Store.
func (m *RunLog) Header(_ context.Context, runID string) (runlog.Header, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	h := m.of(runID).header
	if h.Version == 0 {
		return runlog.Header{}, runlog.ErrNotFound
	}
	return cloneHeader(h), nil
}

// UncachedHeader implements runlog.Store.
func (m *RunLog) UncachedHeader(ctx context.Context, runID string) (runlog.Header, error) {
	return m.Header(ctx, runID)
}

// UpdateHeader implements runlog.Store.
func (m *RunLog) UpdateHeader(_ context.Context, h runlog.Header) (runlog.Header, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch e := m.of(h.RunID); e.header.Version {
	case 0:
		return runlog.Header{}, runlog.ErrNotFound
	case h.Version:
		h.Version++
		e.header = cloneHeader(h)
		return h, nil
	}
	return runlog.Header{}, runlog.ErrConflict
}

// ListRuns implements runlog.Store.
func (m *RunLog) ListRuns(_ context.Context, f runlog.Filter) ([]runlog.Header, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var out []runlog.Header
	matches := func(want, is string) bool { return want == "" || want == is }
	for _, e := range m.runs {
		h := &e.header
		if h.CreatedAt.Before(f.Since) || !f.Before.IsZero() && !h.CreatedAt.Before(f.Before) {
			continue
		}
		if h.Version != 0 && matches(f.Root, h.Root) && matches(f.Stack.Account, h.Stack.Account) && matches(f.Stack.Region, h.Stack.Region) &&
			matches(f.Stack.Name, h.Stack.Name) && (!f.Open || h.Status != runlog.StatusClosed) {
			out = append(out, cloneHeader(*h))
		}
	}
	slices.SortFunc(out, func(a, b runlog.Header) int {
		return cmp.Or(b.CreatedAt.Compare(a.CreatedAt), strings.Compare(b.RunID, a.RunID))
	})
	counted := 0
	for i, h := range out {
		if f.Counts(h.RunID, h.Root) {
			counted++
		}
		if f.Limit > 0 && counted == f.Limit {
			return out[:i+1], nil
		}
	}
	return out, nil
}

// SetHead implements runlog.Store.
func (m *RunLog) SetHead(_ context.Context, stack addrs.StackRef, runID string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.of(runID)
	m.heads[stack] = runID
	return nil
}

// Head implements runlog.Store.
func (m *RunLog) Head(_ context.Context, stack addrs.StackRef) (string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.heads[stack], nil
}

// PutOp implements runlog.Store.
func (m *RunLog) PutOp(_ context.Context, runID string, in runlog.Status, op runlog.Op) (runlog.Op, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.of(runID)
	switch {
	case e.header.Version == 0:
		return runlog.Op{}, runlog.ErrNotFound
	case e.header.Status != in || e.header.Epoch != op.Epoch:
		return runlog.Op{}, runlog.ErrFenced
	case e.versions[op.OpID] != op.Version:
		return runlog.Op{}, runlog.ErrConflict
	}
	body, err := runlog.Encode(op)
	if err != nil {
		return runlog.Op{}, err
	}
	op.Version++
	e.ops[op.OpID] = body
	e.versions[op.OpID] = op.Version
	return op, nil
}

// PutOps implements runlog.Store.
func (m *RunLog) PutOps(ctx context.Context, runID string, in runlog.Status, ops []runlog.Op) ([]runlog.Op, error) {
	return runlog.PutEach(ctx, m, runID, in, ops)
}

// PutOpWithEvent implements runlog.Store. It leaves the event to the caller.
func (m *RunLog) PutOpWithEvent(ctx context.Context, runID string, in runlog.Status, op runlog.Op, _ runlog.Event) (runlog.Op, bool, error) {
	stored, err := m.PutOp(ctx, runID, in, op)
	return stored, false, err
}

// Op implements runlog.Store.
func (m *RunLog) Op(_ context.Context, runID, opID string) (op runlog.Op, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.of(runID)
	if op.Version = e.versions[opID]; op.Version == 0 {
		return op, runlog.ErrNotFound
	}
	err = runlog.Decode(opID, e.ops[opID], &op)
	return op, err
}

// Ops implements runlog.Store.
func (m *RunLog) Ops(_ context.Context, runID string) ([]runlog.Op, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.of(runID)
	out, err := decoded(&decodedOps, e.ops, "")
	for i := range out {
		out[i].Version = e.versions[out[i].OpID]
	}
	return out, err
}

// OpsByID implements runlog.Store.
func (m *RunLog) OpsByID(ctx context.Context, runID string, ids []string) ([]runlog.Op, error) {
	ops, err := m.Ops(ctx, runID)
	return slices.DeleteFunc(ops, func(op runlog.Op) bool { return !slices.Contains(ids, op.OpID) }), err
}

// Append implements runlog.Store.
func (m *RunLog) Append(_ context.Context, events ...runlog.Event) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	bodies := make([][]byte, len(events))
	for i, ev := range events {
		if ev.RunID == "" || ev.ID == "" {
			return errors.New("the event has no run or no id")
		}
		var err error
		if bodies[i], err = runlog.Encode(ev); err != nil {
			return err
		}
	}
	for i, ev := range events {
		if stored := m.of(ev.RunID).events; stored[ev.ID] == nil {
			stored[ev.ID] = bodies[i]
		}
	}
	return nil
}

// Events implements runlog.Store.
func (m *RunLog) Events(_ context.Context, runID, after string) ([]runlog.Event, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return decoded(&decodedEvents, m.of(runID).events, after)
}

// decoded decodes the values of bodies whose key is greater than after. It returns them in the order of their keys.
func decoded[T any](cache *decodings[T], bodies map[string][]byte, after string) ([]T, error) {
	var out []T
	for _, id := range slices.Sorted(maps.Keys(bodies)) {
		if id <= after {
			continue
		}
		entry, err := cache.decode(id, bodies[id])
		if err != nil {
			return nil, err
		}
		out = append(out, entry)
	}
	return out, nil
}

// ForgetEvents implements runlog.Store.
func (m *RunLog) ForgetEvents(_ context.Context, runID string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.of(runID).events, func(id string, _ []byte) bool { return id != runlog.EndID() })
	return nil
}

// Forget implements runlog.Store.
func (m *RunLog) Forget(_ context.Context, h runlog.Header) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.runs, h.RunID)
	return nil
}
