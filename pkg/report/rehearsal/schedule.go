package rehearsal

import (
	"cmp"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/plan"
)

// timed is a simulated operation with its times.
type timed struct {
	plan.Operation
	start, end time.Duration
	// wave is 1 for an operation that starts immediately. Otherwise it is one more than the wave of the operation that this one waited for
	// last.
	wave int
	// cause is the operation whose completion allowed this operation to start.
	cause  *timed
	failed bool
}

// effect returns the simulated duration of an operation, and whether the operation fails at the end of it.
type effect func(plan.Operation) (takes time.Duration, fails bool)

// startRule returns when an operation that takes time really starts. t.start is when its last dependency has ended.
type startRule func(t *timed) time.Duration

// schedule simulates a plan's operations in the order of a real deploy, with at most width operations in flight. It returns the operations
// that started, ordered by their end time. Cleanup operations, which delete old resources, run only if everything else has succeeded.
func schedule(ops []plan.Operation, width int, start startRule, play effect) []*timed {
	return scheduleWithin(ops, func(running []*timed, _ plan.Operation) bool { return len(running) < width }, start, play)
}

// limit reports whether an operation may start beside those in flight.
type limit func(running []*timed, next plan.Operation) bool

// scheduleWithin is like schedule, with any limit.
func scheduleWithin(ops []plan.Operation, fits limit, start startRule, play effect) []*timed {
	s := scheduler{fits: fits, start: start, simulate: play, last: &timed{}, inEffect: map[string]time.Duration{}}
	for _, cleanup := range []bool{false, true} {
		s.run(slices.DeleteFunc(slices.Clone(ops), func(op plan.Operation) bool { return cleanup != (op.Phase == plan.PhaseCleanup) }))
	}
	return s.ended
}

type scheduler struct {
	fits     limit
	start    startRule
	simulate effect
	ended    []*timed
	// last is the operation that ended last.
	last *timed
	// stopped is true once no more operations may start.
	stopped bool
	// inEffect maps an operation's ID to the time when its IAM changes have propagated. This covers the IAM policies that the operation
	// writes and those that its dependencies write.
	inEffect map[string]time.Duration
}

// delay models IAM propagation. If an operation runs code, it has to wait until the IAM policies that it depends on are in effect.
func (s *scheduler) delay(t *timed, takes time.Duration) {
	for _, id := range t.DependsOn {
		s.inEffect[t.ID] = max(s.inEffect[t.ID], s.inEffect[id])
	}
	if t.RunsCode() {
		t.start = max(t.start, s.inEffect[t.ID])
	}
	if t.HoldsPolicy() && takes > 0 {
		s.inEffect[t.ID] = t.start + takes + plan.PolicyDelay
	}
}

// run simulates a list of operations. If several are ready, the one that the most operations depend on starts first, as in a real deploy.
func (s *scheduler) run(ops []plan.Operation) {
	ops = plan.NewOrder(plan.Plan{Operations: ops}).ByRank()
	left, waiting := dependents(ops)
	var ready []int
	for i := range ops {
		if left[i] == 0 {
			ready = append(ready, i)
		}
	}
	var running []*timed
	for {
		for ; len(ready) > 0 && s.fits(running, ops[ready[0]]) && !s.stopped; ready = ready[1:] {
			t := &timed{Operation: ops[ready[0]], start: s.last.end, wave: s.last.wave + 1, cause: s.last}
			takes, fails := s.simulate(t.Operation)
			if takes > 0 {
				t.start = s.start(t)
			}
			s.delay(t, takes)
			t.end = t.start + takes
			t.failed = fails
			running = append(running, t)
		}
		if len(running) == 0 {
			return
		}
		slices.SortStableFunc(running, func(a, b *timed) int { return cmp.Compare(a.end, b.end) })
		s.last = running[0]
		running = running[1:]
		s.ended = append(s.ended, s.last)
		s.stopped = s.stopped || s.last.failed && s.last.Phase == plan.PhaseForward
		for _, i := range waiting[s.last.ID] {
			if s.last.failed && slices.Contains(ops[i].DependsOn, s.last.ID) {
				continue
			}
			if left[i]--; left[i] == 0 {
				at, _ := slices.BinarySearch(ready, i)
				ready = slices.Insert(ready, at, i)
			}
		}
	}
}

// dependents returns the dependency graph of ops. left[i] is how many operations ops[i] waits for. waiting maps an
// operation's ID to the indexes of the operations that wait for it.
func dependents(ops []plan.Operation) (left []int, waiting map[string][]int) {
	left = make([]int, len(ops))
	waiting = map[string][]int{}
	for _, op := range ops {
		waiting[op.ID] = nil
	}
	for i, op := range ops {
		for _, id := range slices.Concat(op.DependsOn, op.After) {
			if _, among := waiting[id]; among {
				waiting[id] = append(waiting[id], i)
				left[i]++
			}
		}
	}
	return left, waiting
}

// length returns the duration of a schedule.
func length(ended []*timed) time.Duration {
	if len(ended) == 0 {
		return 0
	}
	return ended[len(ended)-1].end
}

// slowest returns the critical path of a schedule.
func slowest(ended []*timed) (path []*timed) {
	if len(ended) == 0 {
		return nil
	}
	for t := ended[len(ended)-1]; t.cause != nil; t = t.cause {
		path = append(path, t)
	}
	slices.Reverse(path)
	return path
}
