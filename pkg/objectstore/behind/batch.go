package behind

import (
	"context"
	"slices"
)

// Batch keeps the following writes of all runs in memory, for a deploy that expects to change nothing. As soon as a caller waits for one of
// them, for example to take a lock, they are written in their usual order.
//
// Call commit when the runs have ended. It writes the last version of each object, all at once. A crash can then leave any part of the
// closed runs, as an interrupted gc or a lifecycle rule can. It leaves nothing to recover.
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

// holdOf returns what delays a new write of a run, or nil. The caller holds mu, here and below.
func (s *writer) holdOf(run string) *hold {
	if h := s.held[run]; h != nil || run == "" {
		return h
	}
	return s.batch
}

// endBatch ends the delay of the batch's writes, if there is a batch.
func (s *writer) endBatch() {
	if s.batch != nil {
		close(s.batch.over)
		s.batch = nil
	}
}

// mergeBatch returns one write for each object that the batch leaves. It returns none unless all of its runs began and ended in it.
func (s *writer) mergeBatch() (merged []*write, closed bool) {
	writes := slices.DeleteFunc(slices.Concat(s.open, s.heads), func(w *write) bool { return w.hold != s.batch })
	created := map[string]bool{}
	ended := map[string]bool{}
	for _, w := range writes {
		created[w.run] = created[w.run] || w.kind == Head && w.cond.IfNoneMatch
		ended[w.run] = ended[w.run] || w.kind == Last
	}
	if slices.ContainsFunc(writes, func(w *write) bool { return !created[w.run] || !ended[w.run] || w.place == 0 }) {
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
