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

// process is a simulated caller: a function invocation, a command line, Step Functions or another tool.
type process struct {
	s    *scheduler
	id   int
	name string
	// host is true if the process represents a whole machine. When a host dies, its goroutines return normally instead of being terminated.
	host bool
	// If "steady" is set, the process gets no faults. If "prompt" is set, its calls are never delayed, because the simulation is waiting for
	// the process.
	steady, prompt bool
	// skew is the offset of the process's clock.
	skew time.Duration

	dead bool
	// execution and runID identify the work of an invocation. The flag "zombie" is set once a call of the invocation has been delayed. The
	// flag "aborted" is set once the execution has been aborted.
	execution, runID string
	function, action string
	decision         int
	zombie, aborted  bool
	// reads and writes list the stacks that the process may access outside of a run. They are set for a CLI command, a rollout or another
	// tool.
	reads, writes []runlog.StackRef
	// writesBehind is true for the background writer of a --direct process. It writes on behalf of all other callers in that process.
	writesBehind bool
	// moving is true while the process moves a stack's state to new keys and holds the lock at the destination.
	moving bool
	// closing is set when the process marks a stack's run as finished, and is cleared at the process's next call.
	closing atomic.Bool
	// began is set once the scheduler has released the process's first call. The flag "ended" is set once the process has finished. The field
	// "machine" is its host; if the host dies, so does the process.
	began, ended bool
	machine      *plane
	// died is closed when the process dies.
	died chan struct{}
}

// die kills a process. Its goroutines can make no further calls.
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

// callKind classifies a call, which determines the faults that it can get.
type callKind uint16

const (
	reads       callKind = 1 << iota // a read from a store
	writes                           // a write to a store
	conditional                      // a write whose retry fails its condition if the first attempt succeeded
	provides                         // a call of a service
	invokes                          // an invocation of a function
	starts                           // a call of the execution service
	lists                            // a read that may be stale
	notices                          // a message that may be lost
	seldom                           // a rare call, which gets a higher fault rate to compensate
)

// faultResponses holds the result that a call returns for each kind of fault.
type faultResponses struct {
	// broken is an error with an unknown outcome. The errors "throttled" and "refused" mean that the call definitely failed. The error "echo"
	// is returned by a retried conditional write whose first attempt succeeded.
	broken, throttled, refused, echo error
	// stale performs the call against outdated data.
	stale func() error
}

// call blocks until the scheduler releases the goroutine. It then runs the callback, and injects the fault that the scheduler has chosen.
func (p *process) call(kind callKind, method, detail string, a faultResponses, do func() error) error {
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
		_ = do() // the process dies before it sees the result
		p.crash(v)
	case Lost:
		_ = do() // the response is lost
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
	p.s.setOutcome(v.step, outcome(err))
	return err
}

// callOr is like process.call, but does not exit the goroutine if the process has died. It returns the given error instead.
func (p *process) callOr(dead error, kind callKind, method, detail string, a faultResponses, do func() error) error {
	v := p.s.parkAny(&gate{p: p, method: method, detail: detail, kind: kind})
	var err error
	switch {
	case v.dead:
		return dead
	case v.fault == Broken:
		err = a.broken
	case v.fault == Lost:
		_ = do() // the response is lost
		err = a.broken
	default:
		err = do()
	}
	p.s.setOutcome(v.step, outcome(err))
	return err
}

// crash ends the process in the middle of a call.
func (p *process) crash(v verdict) {
	p.s.setOutcome(v.step, "the process is gone")
	if p.machine != nil {
		p.machine.kill()
	}
	p.die()
	runtime.Goexit()
}

// ignorePanicIfDead must be deferred by the first goroutine of a process. When the process dies, its goroutines exit at their gates
// without producing results. A goroutine that was waiting for those results then continues without them, and may panic before it reaches a
// gate itself. Only panics in the first goroutine are recovered. Code that runs in any other goroutine must therefore check for missing
// results.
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
