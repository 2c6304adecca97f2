package rehearsal

import (
	"cmp"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/plan"
)

// timed is an operation that was played.
type timed struct {
	plan.Operation
	start, end time.Duration
	// wave is one more than that of cause, whose end has let it begin.
	wave   int
	cause  *timed
	failed bool
}

// effect tells how long an operation takes, and whether it fails at the end of that.
type effect func(plan.Operation) (takes time.Duration, fails bool)

// schedule plays a plan as the engine carries it out, with at most width operations under way. It returns those that begin, in the order
// of their ends. The cleanup follows when all else has succeeded.
func schedule(ops []plan.Operation, width int, play effect) []*timed {
	s := scheduler{width: width, play: play, last: &timed{}, inEffect: map[string]time.Duration{}}
	for _, cleanup := range []bool{false, true} {
		s.run(slices.DeleteFunc(slices.Clone(ops), func(op plan.Operation) bool { return cleanup != (op.Phase == plan.PhaseCleanup) }))
	}
	return s.ended
}

type scheduler struct {
	width int
	play  effect
	ended []*timed
	// last has ended last. stopped: nothing begins any more.
	last    *timed
	stopped bool
	// inEffect has, by operation, the moment from which the IAM policies behind it are in effect.
	inEffect map[string]time.Duration
}

// delay starts an operation that runs code only once the policies behind it are in effect.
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

// run plays the operations of one phase. Of those that are ready the engine begins first what most others wait for.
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
		for ; len(ready) > 0 && len(running) < s.width && !s.stopped; ready = ready[1:] {
			t := &timed{Operation: ops[ready[0]], start: s.last.end, wave: s.last.wave + 1, cause: s.last}
			takes, fails := s.play(t.Operation)
			s.delay(t, takes)
			t.end, t.failed = t.start+takes, fails
			running = append(running, t)
		}
		if len(running) == 0 {
			return
		}
		slices.SortStableFunc(running, func(a, b *timed) int { return cmp.Compare(a.end, b.end) })
		s.last, running = running[0], running[1:]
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

// dependents counts, by position, how many of the others each operation waits for, and lists by id who waits for it.
func dependents(ops []plan.Operation) (left []int, waiting map[string][]int) {
	left, waiting = make([]int, len(ops)), map[string][]int{}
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

// length is how long a schedule takes.
func length(ended []*timed) time.Duration {
	if len(ended) == 0 {
		return 0
	}
	return ended[len(ended)-1].end
}

// slowest is the chain of operations that decides the length.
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
