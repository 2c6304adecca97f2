package sim

import (
	"context"
	"runtime"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// process is whoever makes calls: one invocation of a function, a command line, the execution service, another tool.
type process struct {
	s    *scheduler
	id   int
	name string
	// host: it stands for a whole machine, whose goroutines come to their own end when it dies.
	host bool
	// steady processes meet no faults; prompt ones, for which the history waits, are not held back.
	steady, prompt bool
	// skew is how far its clock is off.
	skew time.Duration

	dead bool
	// execution and runID say what an invocation works for; zombie: it has been held back, orphaned: its execution
	// has been aborted.
	execution, runID string
	function, action string
	decision         int
	zombie, orphaned bool
	// reads and writes are the stacks that it acts for without a run: those of a command line, a rollout or another tool.
	reads, writes []runlog.StackRef
	// writesBehind is true for the background writer of a --direct process, which acts for all the others in that process.
	writesBehind bool
	// moving is true while it holds the lock at the new address of a stack that it moves.
	moving bool
	// closing: it has just closed the run of a stack, and has not made another call.
	closing atomic.Bool
	// began: it has gone past a gate; ended: it has come to its end. machine is the process that it dies with.
	began, ended bool
	machine      *plane
	// died ends when the process does.
	died chan struct{}
}

// die ends a process: nothing of it goes past a gate any more.
func (p *process) die() {
	p.s.mu.Lock()
	defer p.s.mu.Unlock()
	p.dieLocked()
}

func (p *process) dieLocked() {
	if !p.dead {
		p.dead = true
		close(p.died)
	}
}

// Now implements clock.Clock.
func (p *process) Now() time.Time { return p.s.time().Add(p.skew) }

// Sleep implements clock.Clock.
func (p *process) Sleep(ctx context.Context, d time.Duration) error { return p.s.sleep(ctx, p, d) }

var _ clock.Clock = (*process)(nil)

// callKind says what a call is to the fault injector.
type callKind uint16

const (
	reads       callKind = 1 << iota // of a store
	writes                           // to a store
	conditional                      // a write whose own effect refuses its repetition
	provides                         // a call of a service
	invokes                          // an invocation of a function
	starts                           // a call of the execution service
	lists                            // an answer that may lag
	notices                          // a message that may be lost
	seldom                           // a call that is rare in a history, and so fails more often
)

// answers are what a faulty call answers.
type answers struct {
	// broken is the failure of a store or service that may have happened or not; throttled and refused are its
	// refusals; echo is what a repeated conditional write meets when its first try has succeeded.
	broken, throttled, refused, echo error
	// stale answers with what was.
	stale func() error
}

// call makes one call past a gate. do has the effect.
func (p *process) call(kind callKind, method, detail string, a answers, do func() error) error {
	v := p.s.park(&gate{p: p, method: method, detail: detail, kind: kind})
	var err error
	switch v.fault {
	case Broken:
		err = a.broken
	case Throttled:
		err = a.throttled
	case Refused:
		err = a.refused
	case CrashBefore:
		p.crash(v)
	case CrashAfter:
		_ = do() // whatever it answers, nobody hears it
		p.crash(v)
	case Lost:
		_ = do() // the answer is lost
		err = a.broken
	case Echo:
		if err = do(); err == nil {
			err = a.echo
		}
	case Stale:
		err = a.stale()
	default:
		err = do()
	}
	p.s.told(v.step, outcome(err))
	return err
}

// callOr is call for a caller that must go on when its process has died: it is answered with dead.
func (p *process) callOr(dead error, kind callKind, method, detail string, a answers, do func() error) error {
	v := p.s.parkAny(&gate{p: p, method: method, detail: detail, kind: kind})
	var err error
	switch {
	case v.dead:
		return dead
	case v.fault == Broken:
		err = a.broken
	case v.fault == Lost:
		_ = do() // the answer is lost
		err = a.broken
	default:
		err = do()
	}
	p.s.told(v.step, outcome(err))
	return err
}

// crash ends the process in the middle of a call.
func (p *process) crash(v verdict) {
	p.s.told(v.step, "the process is gone")
	if p.machine != nil {
		p.machine.kill()
	}
	p.die()
	runtime.Goexit()
}

// ignorePanicIfDead must be deferred by the first goroutine of a process. When the process dies, its goroutines exit at their gates. One
// that waits for them then continues with their missing results, and may panic before it reaches a gate itself. Nothing recovers a
// panic in the other goroutines, so code that they call must check the results of its own goroutines.
func (p *process) ignorePanicIfDead() {
	if p.isDead() {
		_ = recover()
	}
}

func (p *process) isDead() bool {
	p.s.mu.Lock()
	defer p.s.mu.Unlock()
	return p.dead
}

func outcome(err error) string {
	if err == nil {
		return "ok"
	}
	return err.Error()
}

func number(n int) string { return strconv.Itoa(n) }
