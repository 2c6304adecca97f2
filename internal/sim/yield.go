package sim

import (
	"cmp"
	"slices"
	"testing/synctest"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// yielded is a goroutine that can run and waits for the scheduler to resume it.
//
// One step can wake several goroutines. For example, a finished write wakes all its waiters, and a prefetch starts new goroutines. These
// goroutines share their process's memory, and the Go runtime would run them in an unpredictable order. To avoid that, each goroutine
// yields, and the scheduler resumes them one at a time.
type yielded struct {
	p      *process
	at     string
	resume func()
}

// yield waits until the scheduler resumes the goroutine. Resuming does not count as a step, so no time passes and no fault is injected.
func (s *scheduler) yield(p *process, at string) {
	s.mu.Lock()
	if s.ending {
		s.mu.Unlock()
		return
	}
	resumed := make(chan struct{})
	s.yielded = append(s.yielded, yielded{p, at, func() { close(resumed) }})
	s.mu.Unlock()
	<-resumed
}

// runYielded resumes the goroutines that have yielded, in an order that the seed determines. It returns once every goroutine is either
// sleeping or blocked until a later scheduler step.
func (s *scheduler) runYielded() {
	synctest.Wait()
	for s.resumeOne() {
		synctest.Wait()
	}
}

func (s *scheduler) resumeOne() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.yielded) == 0 {
		return false
	}
	slices.SortStableFunc(s.yielded, func(a, b yielded) int { return cmp.Or(cmp.Compare(a.p.id, b.p.id), cmp.Compare(a.at, b.at)) })
	i := s.order.IntN(len(s.yielded))
	s.yielded[i].resume()
	s.yielded = slices.Delete(s.yielded, i, i+1)
	return true
}

// yieldAround yields to the scheduler before and after a store call. It is used for stores that several goroutines of one process share.
func (p *process) yieldAround(c intercept.Call, do func() error) error {
	at := c.Name + " " + c.Run + " " + c.Of
	p.s.yield(p, at)
	err := do()
	p.s.yield(p, at)
	return err
}

func (p *process) yieldingObjects(store objectstore.Store) objectstore.Store {
	return intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		return p.yieldAround(c, func() error { return do(store) })
	})
}

func (p *process) yieldingLog(log runlog.Store, access *accessLog) runlog.Store {
	return intercept.RunLog(func(c intercept.Call, do func(runlog.Store) error) error {
		access.noteInline(c)
		return p.yieldAround(c, func() error { return do(log) })
	})
}
