package carried

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Memory caches the runs that this process created. The zero value is ready and safe for concurrent use.
type Memory struct {
	mu   sync.Mutex
	runs map[string]*runCache
}

// runCache is the cache of one run.
type runCache struct {
	header runlog.Header
	// at is when the header was last known to be current, or zero if that is unknown.
	at time.Time
	// ops has the operations by ID. It is nil if they are unknown.
	ops map[string]runlog.Op
	// sorted are the events, ordered by ID.
	sorted []*runlog.Event
	// arrived holds the run's events in the order in which they were appended.
	arrived []*runlog.Event
	// foreign is true once another process has written to the run.
	foreign bool
	// writes counts the writes that have started.
	writes int
	// pendingWrites counts the writes in progress by operation ID, with "" for the header. Such a write may already have taken effect, so
	// reads of that operation or header bypass the cache until the write returns.
	pendingWrites map[string]int
}

// readToken is taken when a read from the store begins. It holds the number of writes to the run that had started by then. If that number
// has changed when the read ends, a write has overlapped the read.
type readToken struct {
	run    *runCache
	writes int
}

func (m *Memory) begin(h runlog.Header, now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.runs == nil {
		m.runs = map[string]*runCache{}
	}
	m.runs[h.RunID] = &runCache{header: h, at: now, ops: map[string]runlog.Op{}, pendingWrites: map[string]int{}}
}

// beginWrite notes that a write to the store has started, and returns a function to call when the write ends. opID is the operation being
// written, or "" if the run's header (its status record) is being written.
func (m *Memory) beginWrite(runID, opID string) (end func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	r := m.runs[runID]
	if r == nil {
		return func() {}
	}
	r.writes++
	r.pendingWrites[opID]++
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		if r.pendingWrites[opID]--; r.pendingWrites[opID] == 0 {
			delete(r.pendingWrites, opID)
		}
	}
}

func (m *Memory) header(runID string, now time.Time) (runlog.Header, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	r := m.runs[runID]
	if r == nil || !r.isFresh(now) {
		return runlog.Header{}, false
	}
	return r.copy(), true
}

func (r *runCache) isFresh(now time.Time) bool {
	return !r.foreign && !r.at.IsZero() && (now.Sub(r.at) < headerTTL || r.header.Status == runlog.StatusClosed)
}

// copy returns a copy of the header. The caller may safely append to the copy's diagnostics.
func (r *runCache) copy() runlog.Header {
	h := r.header
	h.Diagnostics = slices.Clone(h.Diagnostics)
	return h
}

func (m *Memory) recordHeader(h runlog.Header, now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if r := m.runs[h.RunID]; r != nil && h.Version > r.header.Version {
		r.header = h
		r.at = now
		r.header = r.copy()
	}
}

// Lost records that another process has written to a run, or that its data is being deleted. Later reads go to the store.
func (m *Memory) Lost(runID string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if r := m.runs[runID]; r != nil {
		r.foreign = true
	}
}

// invalidate invalidates a run's cached header and operations after a write that failed or has an unknown outcome.
func (m *Memory) invalidate(runID string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if r := m.runs[runID]; r != nil {
		r.at = time.Time{}
		r.ops = nil
	}
}

func (m *Memory) beginRead(runID string) readToken {
	m.mu.Lock()
	defer m.mu.Unlock()
	r := m.runs[runID]
	if r == nil {
		return readToken{}
	}
	return readToken{r, r.writes}
}

// isCurrent reports whether no write by this process has overlapped the read that v describes.
func (v readToken) isCurrent() bool {
	return v.run != nil && len(v.run.pendingWrites) == 0 && v.run.writes == v.writes
}

// checkHeader compares a run's header (its status record) that was just read from the store with the cached header. If the versions match,
// the cached header counts as fresh again. If they differ, checkHeader marks everything that is cached for the run as stale.
func (m *Memory) checkHeader(v readToken, h runlog.Header, now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !v.isCurrent() {
		return
	}
	if h.Version != v.run.header.Version {
		// Either another process wrote the header, or this process wrote it and lost the response. The cache is stale in both cases.
		v.run.foreign = true
		return
	}
	v.run.at = now
}

func (m *Memory) runsUnder(root string, now time.Time) (list []runlog.Header, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.runs[root] == nil {
		return nil, false
	}
	for _, r := range m.runs {
		if r.header.Root != root {
			continue
		}
		if !r.isFresh(now) {
			return nil, false
		}
		list = append(list, r.copy())
	}
	return list, true
}

// undecoded returns an operation that shares only the text of its entries with op. The cache lasts as long as the process, and must not
// keep what a reader decodes, which is several times larger.
func undecoded(op runlog.Op) runlog.Op {
	op.Before = runlog.EntryOf(op.Before.String())
	op.After = runlog.EntryOf(op.After.String())
	return op
}

func (m *Memory) put(runID string, op runlog.Op) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if r := m.runs[runID]; r != nil && r.ops != nil && op.Version > r.ops[op.OpID].Version {
		r.ops[op.OpID] = undecoded(op)
	}
}

func (m *Memory) op(runID, opID string) (op runlog.Op, there, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	r := m.runs[runID]
	if r == nil || r.ops == nil || r.foreign || r.pendingWrites[opID] > 0 {
		return op, false, false
	}
	op, there = r.ops[opID]
	return undecoded(op), there, true
}

func (m *Memory) ops(runID string) ([]runlog.Op, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	r := m.runs[runID]
	if r == nil || r.ops == nil || r.foreign || len(r.pendingWrites) > 0 {
		return nil, false
	}

	list := slices.SortedFunc(maps.Values(r.ops), func(a, b runlog.Op) int { return strings.Compare(a.OpID, b.OpID) })
	for i, op := range list {
		list[i] = undecoded(op)
	}
	return list, true
}

func (m *Memory) opsByID(runID string, ids []string) (list []runlog.Op, ok bool) {
	for _, id := range ids {
		op, there, ok := m.op(runID, id)
		if !ok {
			return nil, false
		}
		if there {
			list = append(list, op)
		}
	}
	return list, true
}

// setOps caches the operations of a run that were just read from the store. It does nothing if a write overlapped the read, or if another
// process has written to the run.
func (m *Memory) setOps(v readToken, ops []runlog.Op) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !v.isCurrent() || v.run.foreign {
		return
	}
	v.run.ops = make(map[string]runlog.Op, len(ops))
	for _, op := range ops {
		v.run.ops[op.OpID] = undecoded(op)
	}
}

func (m *Memory) addEvents(events []runlog.Event) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, e := range events {
		r := m.runs[e.RunID]
		if r == nil {
			continue
		}
		if i, found := slices.BinarySearchFunc(r.sorted, e.ID, byID); !found {
			r.sorted, r.arrived = slices.Insert(r.sorted, i, &e), append(r.arrived, &e)
		}
	}
}

// eventsSince returns a run's events in arrival order. The `known` argument is the number of leading events to skip.
func (m *Memory) eventsSince(runID string, known int) ([]runlog.Event, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	r := m.runs[runID]
	if r == nil || r.foreign || known > len(r.arrived) {
		return nil, false
	}
	list := make([]runlog.Event, 0, len(r.arrived)-known)
	for _, e := range r.arrived[known:] {
		list = append(list, *e)
	}
	return list, true
}

func (m *Memory) events(runID, after string) ([]runlog.Event, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	r := m.runs[runID]
	if r == nil || r.foreign {
		return nil, false
	}
	i, there := slices.BinarySearchFunc(r.sorted, after, byID)
	if there {
		i++
	}
	list := make([]runlog.Event, 0, len(r.sorted)-i)
	for _, e := range r.sorted[i:] {
		list = append(list, *e)
	}
	return list, true
}

func byID(e *runlog.Event, id string) int { return cmp.Compare(e.ID, id) }
