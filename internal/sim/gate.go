package sim

import (
	"context"
	"runtime"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// process is a simulated caller: a function invocation, a command line, Step Functions or another tool.
type process struct {
	s    *scheduler
	id   int
	name string
	// host is true if the process represents a whole computer, not one invocation. After such a process has died, its goroutines return
	// normally. Those of other processes are terminated.
	host bool
	// noFaults is true if no faults are injected into the process's calls. noDelays is true if its calls are never delayed, which is needed
	// when the simulation waits for the process.
	noFaults, noDelays bool
	// created is the true time at which the process was created.
	created time.Time
	// skew is the offset of the process's clock.
	skew time.Duration

	dead bool
	// execution and runID are the state machine execution and the run that a function invocation belongs to.
	execution, runID string
	function, action string
	decision         int
	// duplicate is true for the second of two invocations with the same payload.
	duplicate bool
	// zombie is true once a call of this function invocation has been delayed. aborted is true once the Step Functions execution that
	// started the invocation has been aborted.
	zombie, aborted bool
	// reads and writes list the stacks that the process may access outside of a run. They are set for a CLI command, a rollout or another
	// tool.
	reads, writes []addrs.StackRef
	// writesBehind is true for the background writer of a --direct process. It writes on behalf of all other callers in that process.
	writesBehind bool
	// unreachable is the key of an object for which every call fails until unreachableUntil.
	unreachable      string
	unreachableUntil time.Time
	// outageMetAt is the time of the last call that has failed for that reason.
	outageMetAt time.Time
	// moving is true while the process moves a stack's state to S3 keys with an account prefix, and holds the stack's lock under those
	// keys.
	moving bool
	// closing is true from the call with which the process records a stack's run as finished until the process's next call.
	closing atomic.Bool
	// began is set once the scheduler has let the process's first call proceed. ended is set once the process has finished.
	began, ended bool
	// machine is the simulated CLI process or Step Functions service that started this process. If it dies, so does this process.
	machine *executionHost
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

// callKind classifies a call. The kind determines which faults can be injected into the call.
type callKind uint16

const (
	reads       callKind = 1 << iota // a read from a store
	writes                           // a write to a store
	conditional                      // a conditional write; if the first attempt succeeded, a retry fails the condition
	provides                         // a request to a simulated AWS service
	invokes                          // an invocation of a function
	starts                           // a request to the service that runs state machine executions
	lists                            // a read that may be stale
	notices                          // a message that may be lost
	rareCall                         // marks a call that seldom happens; faults are five times as likely in it, so that they still get tested
)

// faultResponses holds the result that a call returns for each kind of fault.
type faultResponses struct {
	// These are the errors that a call returns when a fault is injected. With unknownOutcome, the call may or may not have taken effect.
	// With throttled or rejected, it had no effect. With echo, a conditional write succeeded, but its automatic retry then failed the
	// condition.
	unknownOutcome, throttled, rejected, echo error
	// stale performs the call against outdated data.
	stale func() error
}

// call simulates one outgoing call of the process. It blocks until the scheduler lets it proceed. It then runs the callback, and injects
// any fault that the scheduler has chosen.
func (p *process) call(kind callKind, method, detail string, a faultResponses, do func() error) error {
	v := p.s.park(&gate{p: p, method: method, detail: detail, kind: kind})
	var err error
	switch v.fault {
	case Broken:
		err = a.unknownOutcome
	case Throttled:
		err = a.throttled
	case Refused:
		err = a.rejected
	case CrashBefore:
		p.crash(v)
	case CrashAfter:
		_ = do() // discard the result, because the process dies before it sees the response
		p.crash(v)
	case Lost:
		_ = do() // discard the result to simulate a lost response
		err = a.unknownOutcome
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

// callOr simulates one outgoing call of the process, as process.call does. If the process has died, callOr returns the error passed as
// dead, whereas process.call would exit the goroutine.
func (p *process) callOr(dead error, kind callKind, method, detail string, a faultResponses, do func() error) error {
	v := p.s.parkAny(&gate{p: p, method: method, detail: detail, kind: kind})
	var err error
	switch {
	case v.dead:
		return dead
	case v.fault == Broken:
		err = a.unknownOutcome
	case v.fault == Lost:
		_ = do() // discard the result to simulate a lost response
		err = a.unknownOutcome
	default:
		err = do()
	}
	p.s.setOutcome(v.step, outcome(err))
	return err
}

// crash kills the simulated process in the middle of a call, together with the host on which it runs. It never returns.
func (p *process) crash(v verdict) {
	p.s.setOutcome(v.step, "the process is gone")
	if p.machine != nil {
		p.machine.kill()
	}
	p.die()
	runtime.Goexit()
}

// ignorePanicIfDead recovers from a panic in a simulated process that has died. The process's first goroutine must defer it.
//
// When a process dies, its blocked goroutines exit without producing results. A goroutine that needs those results may then panic before
// the scheduler can stop it. Panics outside the first goroutine are not recovered, so code in other goroutines must check for missing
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
