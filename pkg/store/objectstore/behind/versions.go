package behind

import (
	"cmp"
	"slices"
)

// This file merges the pending versions of a head into one request.
//
// The end of a run fixes the content of every pending head (see follow). When many stacks end together, the head of their deployment
// therefore has many versions, and each would take a round trip after the one before it. Merging them adds no state that a crash can leave:
// a version is still stored after all of its predecessors, and before every write that waits for it.

// mergeVersions extends each write of a head that has no predecessor left. It is called with the result of a write, and not by the head's
// own goroutine, so that the outcome does not depend on goroutine scheduling. The caller holds mu, as for the functions below.
func (s *writer) mergeVersions() {
	for _, w := range s.open {
		if !w.mergeable() || w.started || s.latest[w.key] == w {
			continue
		}
		if !slices.ContainsFunc(s.open, func(o *write) bool { return s.precedes(o, w) }) {
			s.mergeInto(w)
		}
	}
}

// mergeInto makes w store the newest version of its head that waits only for writes which have started. Any other write might itself be
// waiting for w.
func (s *writer) mergeInto(w *write) {
	w.merged = true
	for _, later := range s.open {
		if later.key != w.key || later.seq <= w.seq {
			continue
		}
		var others []*write
		for _, o := range s.predecessors(later) {
			if o.key != w.key {
				others = append(others, cmp.Or(o.includedIn, o))
			}
		}
		if !later.mergeable() || slices.ContainsFunc(others, func(o *write) bool { return !o.started }) {
			break
		}
		later.merged = true
		later.includedIn = w
		w.body = later.body
		w.includes = append(w.includes, later)
		w.alsoAfter = append(w.alsoAfter, others...)
	}
}

// mergeable reports whether w is an update of a head that may still share its request with other versions.
func (w *write) mergeable() bool {
	return w.render != nil && w.err == nil && w.hold == nil && !w.merged
}
