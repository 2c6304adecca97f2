package behind

import (
	"context"
	"slices"
)

// Batch buffers all subsequent writes of all runs in memory. It is meant for a deploy that expects to change nothing. As soon as a caller
// waits for a buffered write, for example in order to take a lock, all buffered writes are stored in their usual order.
//
// Call the returned function when the runs have ended. It writes the last version of each object, all at once. A crash during these writes
// may leave any of the finished runs' objects missing. That needs no recovery: readers must tolerate such gaps anyway, because an
// interrupted `slipway gc` or a lifecycle rule also leaves them.
func (s *writer) Batch() (commit func(context.Context)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.endBatch()
	batch := &hold{over: make(chan struct{})}
	s.batch = batch
	return func(ctx context.Context) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.batch != batch {
			return
		}
		writes, closed := s.mergeBatch()
		batch.dropped = closed
		s.endBatch()
		for _, w := range writes {
			s.begin(ctx, w)
		}
	}
}

// holdOf returns the in-memory buffer for a run's new writes, or nil if those writes are not buffered. This method and the methods below
// must be called with mu locked.
func (s *writer) holdOf(run string) *hold {
	if h := s.held[run]; h != nil || run == "" {
		return h
	}
	return s.batch
}

// endBatch stops delaying the writes of the current batch, if there is a batch.
func (s *writer) endBatch() {
	if s.batch != nil {
		close(s.batch.over)
		s.batch = nil
	}
}

// mergeBatch merges the batch's writes into one write per object, and omits objects that end up deleted. This is possible only if every run
// in the batch both began and ended during the batch. Otherwise mergeBatch returns nil and false.
func (s *writer) mergeBatch() (merged []*write, closed bool) {
	writes := slices.DeleteFunc(slices.Concat(s.open, s.heads), func(w *write) bool { return w.hold != s.batch })
	created := map[string]bool{}
	ended := map[string]bool{}
	for _, w := range writes {
		created[w.run] = created[w.run] || w.kind == Head && w.cond.IfNoneMatch
		ended[w.run] = ended[w.run] || w.kind == Last
	}
	if slices.ContainsFunc(writes, func(w *write) bool { return !created[w.run] || !ended[w.run] || w.seq == 0 }) {
		return nil, false
	}
	byKey := map[string]*write{}
	for _, w := range writes {
		m := byKey[w.key]
		if m == nil {
			m = &write{key: w.key, run: w.run, kind: w.kind, cond: w.cond, of: w.of}
			byKey[w.key] = m
			merged = append(merged, m)
		}
		m.body = w.body
		m.removes = w.removes
		m.err = w.err
	}
	return slices.DeleteFunc(merged, func(w *write) bool { return w.removes }), true
}
