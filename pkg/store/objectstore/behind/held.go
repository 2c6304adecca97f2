package behind

// hold keeps a run's writes in memory until they are either released to the store or dropped.
type hold struct {
	// over is closed when the writes are no longer held back in memory, because they may now go to the store or have been discarded.
	over    chan struct{}
	dropped bool
}

// Hold keeps the writes of a new run in memory instead of sending them to the store. It is meant for a run that changes nothing and that
// only this process needs, such as the run that computes the plan before a deploy. Listings omit the objects of such a run.
//
// The writes are sent as soon as a call needs them to be in the store. That happens on a synchronous write of one of the run's objects, on
// a read of an uncached object of the run, and in FlushAll, Wait and Leave.
//
// Hold does nothing if the run has already written files that only it reads (kind Private). Recovery after a crash must be able to find
// those files.
func (s *writer) Hold(run string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.private[run] && s.runCreatedAt[run].IsZero() && s.held[run] == nil {
		s.held[run] = &hold{over: make(chan struct{})}
		s.independent[run] = true
	}
}

// DropHeld discards the writes that Hold is still keeping in memory. The runs that made those writes must not be used afterwards.
func (s *writer) DropHeld() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for run, h := range s.held {
		h.dropped = true
		close(h.over)
		delete(s.held, run)
	}
}

// release lets the writes of a run go to the store, if Hold has been keeping them in memory. The caller must have locked mu.
func (s *writer) release(run string) {
	if h := s.held[run]; h != nil {
		close(h.over)
		delete(s.held, run)
		s.setIndependent(run, false)
	}
}

// wait blocks while the writes are held back in memory. It reports whether they were then discarded instead of sent. h may be nil.
func (h *hold) wait() (dropped bool) {
	if h == nil {
		return false
	}
	<-h.over
	return h.dropped
}
