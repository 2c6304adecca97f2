package sim

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"testing/synctest"
	"time"
)

// scheduler decides which goroutine runs next. The fields below mu are shared with the simulated goroutines. All of those goroutines are
// blocked, except for those that the scheduler resumed in its latest step.
type scheduler struct {
	mu  sync.Mutex
	now time.Time
	// syncedTo is the simulated time up to which syncClock has advanced a second fake clock, the one of testing/synctest.
	syncedTo time.Time
	// choose is the random source that selects the next goroutine and how much time passes.
	choose *rand.Rand
	// order is a random source. It picks which goroutine continues next, among those that have called the yield method.
	order    *rand.Rand
	yielded  []yielded
	faults   *faults
	parked   []*gate
	sleepers []*sleeper
	// phase is the simulation's current phase. A delayed call may wait for a later phase.
	phase int
	steps []step
	// met is the set of scenarios (situations that the tests must cover) that have occurred in this simulation.
	met map[string]bool
	// ending is set when the simulation is over. From then on, a goroutine exits instead of waiting for the scheduler.
	ending   bool
	coverage *Coverage
	// beforeStep, if set, is called each time before the scheduler resumes a goroutine or advances the clock. All simulated goroutines are
	// blocked during the call.
	beforeStep func()
	// eagerSweep is true if the janitor (the scheduled recovery job) runs whenever a stack's run has finished and is about to release its
	// lock. sweepDue is set when the janitor must start for that reason.
	eagerSweep, sweepDue bool
	// unlockDue is set by diesBeforeUnlock.
	unlockDue bool
	// queued is the simulated time that has passed only because processes take turns. See noteQueueing.
	queued time.Duration
}

// maxSteps is the number of steps after which a simulation counts as stuck and is stopped. For comparison, a simulation with 50 queued runs
// and overlapping runs of the recovery job takes 68,000 steps.
const maxSteps = 200000

// slowCall is the longest that a call can take if no fault is injected.
const slowCall = 5 * time.Second

// gate represents a blocked goroutine that is waiting for the scheduler to release it.
type gate struct {
	p      *process
	method string
	detail string
	kind   callKind
	// idle is true if the goroutine must stay blocked until no other goroutine can make progress.
	idle bool
	// orderingOnly is true if the goroutine blocks only so that the scheduler can control the order of execution. No call is involved, so no fault is
	// injected and nothing is logged.
	orderingOnly bool
	// until is the time from which a delayed call may proceed.
	until time.Time
	// phase is the phase of the simulation from which a delayed call may proceed.
	phase int
	// late is true if the call has already been delayed.
	late    bool
	site    int
	verdict chan verdict
}

// verdict is what the scheduler tells a blocked goroutine when it resumes it: which fault its call gets, and whether its process has died.
type verdict struct {
	fault Fault
	step  int
	dead  bool
}

// sleeper is a goroutine that sleeps until a given time.
type sleeper struct {
	p    *process
	due  time.Time
	wake chan struct{}
}

// step is one line in the log of a simulation.
type step struct {
	at             time.Time
	who            string
	method, detail string
	fault          Fault
	outcome        string
}

// play resumes the simulated goroutines one step at a time, until ended returns true. It returns an error after a deadlock, or after too
// many steps.
func (s *scheduler) play(ended func() bool) error {
	for {
		s.runYielded()
		if ended() {
			return nil
		}
		if len(s.steps) > maxSteps {
			return fmt.Errorf("the history has not come to an end after %d steps", maxSteps)
		}
		if s.beforeStep != nil {
			s.beforeStep()
			s.runYielded() // beforeStep may have woken a goroutine, so let it run until it blocks again
		}
		if !s.step() {
			return fmt.Errorf("nothing can happen any more and the history has not ended")
		}
		s.runYielded()
		s.syncClock()
	}
}

// syncClock advances the clock of the synctest bubble to the scheduler's time, because context deadlines use that clock.
func (s *scheduler) syncClock() {
	s.mu.Lock()
	behind := s.now.Sub(s.syncedTo)
	s.syncedTo = s.now
	s.mu.Unlock()
	time.Sleep(behind)
}

// step releases one goroutine, or lets time pass. It reports whether there was anything to do.
func (s *scheduler) step() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopDead() {
		return true
	}
	ready := s.ready()
	defer s.noteQueueing(ready, s.now)

	soonest := s.soonest()
	if leap := s.choose.IntN(100) == 0; leap && len(ready) > 0 && soonest != nil && soonest.due.Sub(s.now) < slowCall {
		// Occasionally advance the clock to wake a sleeping goroutine, although other goroutines are waiting to make their calls. Those calls
		// then appear slow.
		s.wakeAt(soonest.due)
		return true
	}
	s.now = s.now.Add(time.Duration(1+s.choose.IntN(20)) * time.Millisecond)
	if soonest != nil && !soonest.due.After(s.now) {
		s.wakeAt(soonest.due)
		return true
	}
	if len(ready) > 0 {
		s.release(ready[s.choose.IntN(len(ready))])
		return true
	}
	if late := s.soonestLate(); late != nil && (soonest == nil || late.until.Before(soonest.due)) {
		s.now = later(s.now, late.until)
		return true
	}
	if soonest != nil {
		s.wakeAt(soonest.due)
		return true
	}
	for _, g := range s.parked {
		if g.idle {
			s.release(g)
			return true
		}
	}
	return false
}

// crowd is how many ready processes it takes to make calls noticeably slower than they are on AWS.
const crowd = 5

// noteQueueing records how much of the time since began is due to the scheduler itself. It resumes one call at a time, and each call takes
// time. A call therefore takes n times as long while n processes are ready, although their calls would overlap on AWS.
func (s *scheduler) noteQueueing(ready []*gate, began time.Time) {
	processes := map[*process]bool{}
	for _, g := range ready {
		processes[g.p] = true
	}

	if n := time.Duration(len(processes)); n >= crowd {
		s.queued += s.now.Sub(began) * (n - 1) / n
	}
}

// stopDead ends the goroutines of processes that have died.
func (s *scheduler) stopDead() bool {
	buried := false
	s.parked = slices.DeleteFunc(s.parked, func(g *gate) bool {
		if g.p.dead {
			g.verdict <- verdict{dead: true}
			buried = true
		}
		return g.p.dead
	})
	s.sleepers = slices.DeleteFunc(s.sleepers, func(w *sleeper) bool {
		if w.p.dead {
			close(w.wake)
			buried = true
		}
		return w.p.dead
	})
	return buried
}

// ready lists the blocked goroutines that may be resumed now. Their order does not depend on when they blocked.
func (s *scheduler) ready() []*gate {
	var out []*gate
	for _, g := range s.parked {
		if !g.idle && g.phase <= s.phase && !g.until.After(s.now) {
			out = append(out, g)
		}
	}
	slices.SortStableFunc(out, func(a, b *gate) int {
		return cmp.Or(cmp.Compare(a.p.id, b.p.id), cmp.Compare(a.method, b.method), cmp.Compare(a.detail, b.detail), a.until.Compare(b.until), cmp.Compare(a.phase, b.phase))
	})
	// Remove duplicates, because goroutines that make identical calls are resumed together.
	return slices.CompactFunc(out, same)
}

// same reports whether two calls are identical. A delayed call and its retry do not count as identical.
func same(a, b *gate) bool {
	return a.p == b.p && a.method == b.method && a.detail == b.detail && a.until.Equal(b.until) && a.phase == b.phase
}

func (s *scheduler) soonest() *sleeper {
	var first *sleeper
	for _, w := range s.sleepers {
		if first == nil || w.due.Before(first.due) {
			first = w
		}
	}
	return first
}

func (s *scheduler) soonestLate() *gate {
	var first *gate
	for _, g := range s.parked {
		if !g.idle && g.phase <= s.phase && g.until.After(s.now) && (first == nil || g.until.Before(first.until)) {
			first = g
		}
	}
	return first
}

// wakeAt advances the clock to the given time, and wakes the goroutines whose sleep has ended.
func (s *scheduler) wakeAt(due time.Time) {
	s.now = later(s.now, due)
	s.sleepers = slices.DeleteFunc(s.sleepers, func(w *sleeper) bool {
		if w.due.After(due) {
			return false
		}
		s.yielded = append(s.yielded, yielded{p: w.p, resume: func() { close(w.wake) }})
		return true
	})
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// release resumes one goroutine, and all others that make an identical call.
func (s *scheduler) release(chosen *gate) {
	if chosen.orderingOnly {
		s.parked = slices.DeleteFunc(s.parked, func(g *gate) bool { return g == chosen })
		chosen.verdict <- verdict{}
		return
	}
	v := verdict{step: len(s.steps)}
	if !chosen.idle {
		v.fault = s.faults.decide(chosen)
		if v.fault == None && s.meetsOutage(chosen) {
			v.fault = Broken
			chosen.p.outageMetAt = s.now
		}
		if v.fault == None && s.diesBeforeUnlock(chosen) {
			v.fault = CrashBefore
		}
		if s.delayForSweep(chosen) && v.fault == None && s.faults.take(Late) {
			v.fault = Late
			s.sweepDue = true
		}
	}
	if v.fault == Late {
		s.delay(chosen)
		s.steps = append(s.steps, step{s.now, chosen.p.name, chosen.method, chosen.detail, Late, "held back"})
		return
	}
	if s.coverage != nil {
		s.coverage.hit(chosen, v.fault)
	}
	switch {
	case chosen.p.aborted:
		s.met[ZombieAfterAbort] = true
	case chosen.phase > phaseFaults:
		s.met["late call after settling"] = true
	}
	s.steps = append(s.steps, step{at: s.now, who: chosen.p.name, method: chosen.method, detail: chosen.detail, fault: v.fault})
	s.parked = slices.DeleteFunc(s.parked, func(g *gate) bool {
		if g != chosen && (g.idle != chosen.idle || !same(g, chosen)) {
			return false
		}
		g.p.began = true
		s.yielded = append(s.yielded, yielded{p: g.p, resume: func() { g.verdict <- v }})
		return true
	})
}

// delayForSweep reports whether to delay a call, so that the janitor (the scheduled recovery job) can run in the meantime. This applies
// only to the first call that a process makes after it marks a run as finished.
func (s *scheduler) delayForSweep(g *gate) bool {
	return g.p.closing.Swap(false) && s.eagerSweep && !g.late && !g.p.noFaults && !g.p.noDelays
}

// drain wakes every goroutine that is waiting for the scheduler or sleeping, so that they all exit at the end of a simulation.
func (s *scheduler) drain() {
	for {
		synctest.Wait()
		s.mu.Lock()
		n := len(s.parked) + len(s.sleepers)
		for _, g := range s.parked {
			g.verdict <- verdict{dead: true}
		}
		for _, w := range s.sleepers {
			close(w.wake)
		}
		s.parked = nil
		s.sleepers = nil
		s.mu.Unlock()
		if n == 0 {
			return
		}
	}
}

// delay postpones a call. The delay lasts for some seconds, or until every lease has expired, or until a later phase of the simulation.
func (s *scheduler) delay(g *gate) {
	g.late = true
	if g.p.writesBehind { // The HTTP client gives a request up after a minute.
		g.until = s.now.Add(time.Duration(1+s.faults.rng.IntN(60)) * time.Second)
		return
	}
	g.p.zombie = !g.p.host
	switch s.faults.rng.IntN(6) {
	case 0, 1:
		g.until = s.now.Add(time.Duration(1+s.faults.rng.IntN(60)) * time.Second)
	case 2:
		g.until = s.now.Add(time.Duration(330+s.faults.rng.IntN(300)) * time.Second)
	case 3:
		g.until = s.now.Add(time.Duration(900+s.faults.rng.IntN(7200)) * time.Second)
	case 4:
		g.phase = phaseRecovered
	case 5:
		g.phase = phaseRedeployed
	}
}

// park blocks the calling goroutine until the scheduler resumes it. If its simulated process has died, park exits the goroutine instead of
// returning.
func (s *scheduler) park(g *gate) verdict {
	v := s.parkAny(g)
	if v.dead {
		runtime.Goexit()
	}
	return v
}

// parkAny blocks the calling goroutine until the scheduler resumes it. Unlike park, it also returns if the simulated process has died. The
// result's dead field is then true.
func (s *scheduler) parkAny(g *gate) verdict {
	s.mu.Lock()
	if g.p.dead || s.ending {
		s.mu.Unlock()
		return verdict{dead: true}
	}
	g.verdict = make(chan verdict, 1)
	if s.coverage != nil && !g.idle && !g.orderingOnly {
		g.site = s.coverage.site(g.method)
	}
	s.parked = append(s.parked, g)
	s.mu.Unlock()
	return <-g.verdict
}

// sleep waits for d in virtual time, or until ctx is done.
func (s *scheduler) sleep(ctx context.Context, p *process, d time.Duration) error {
	if d <= 0 || ctx.Err() != nil {
		return ctx.Err()
	}
	s.mu.Lock()
	if p.dead || s.ending {
		s.mu.Unlock()
		if p.host {
			return errDead
		}
		runtime.Goexit()
	}
	w := &sleeper{p: p, due: s.now.Add(d), wake: make(chan struct{})}
	s.sleepers = append(s.sleepers, w)
	s.mu.Unlock()
	select {
	case <-w.wake:
		s.mu.Lock()
		dead := p.dead || s.ending
		s.mu.Unlock()
		switch {
		case dead && p.host:
			return errDead
		case dead:
			runtime.Goexit()
		}
		return ctx.Err()
	case <-ctx.Done():
		s.mu.Lock()
		s.sleepers = slices.DeleteFunc(s.sleepers, func(o *sleeper) bool { return o == w })
		s.mu.Unlock()
		return ctx.Err()
	}
}

// setOutcome records the outcome of step n.
func (s *scheduler) setOutcome(n int, outcome string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.steps[n].outcome == "" {
		s.steps[n].outcome = outcome
	}
}

// note adds a line to the simulation's log for an event that is not a call.
func (s *scheduler) note(who, what, detail string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.steps = append(s.steps, step{at: s.now, who: who, method: what, detail: detail})
	// Goroutines that the scheduler resumed at the same time run in an unpredictable order. Sort their log lines by name, so that a seed
	// always produces the same log.
	for i := len(s.steps) - 1; i > 0; i-- {
		if last := s.steps[i-1]; last.method != what || !last.at.Equal(s.now) || last.who <= who {
			break
		}
		s.steps[i-1], s.steps[i] = s.steps[i], s.steps[i-1]
	}
}

func (s *scheduler) time() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.now
}
