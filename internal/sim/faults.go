package sim

import (
	"math/rand/v2"
)

// Fault is a kind of failure that the simulation injects.
type Fault uint8

// The faults.
const (
	None         Fault = iota
	CrashBefore        // the process dies before its call takes effect
	CrashAfter         // the process dies after its call takes effect
	Broken             // the call fails without taking effect, as with a 5xx, a 409 or a refused connection
	Lost               // the call takes effect, but its response is lost
	Echo               // a conditional write succeeds but returns HTTP 412, as when a retry conflicts with its own first attempt
	Throttled          // the call is throttled
	Refused            // the handler of a resource fails
	Late               // the call is delayed, either briefly, or until all leases have expired, or until recovery has finished
	Stale              // a listing returns outdated data
	Duplicate          // an invocation happens twice
	Abort              // an execution is aborted, but its invocations continue
	KillProcess        // a process dies with all its executions
	ForceUnlock        // somebody removes a lock
	SecondWriter       // another tool works on a stack
	NoticeLost         // the event for the end of an execution is lost
	Skew               // a clock is skewed
	numFaults
)

var faultNames = [numFaults]string{
	"", "crash before", "crash after", "broken", "answer lost", "own refusal (412)", "throttled", "handler failed", "late", "stale",
	"duplicate", "abort", "kill process", "force-unlock", "second writer", "notice lost", "clock skew",
}

// String implements fmt.Stringer.
func (f Fault) String() string { return faultNames[f] }

// faults decides which faults are injected. Single faults can be suppressed, to find those that cause a failure. Suppressing a fault does
// not change the sequence of random numbers, so the simulation repeats the original exactly up to the first suppressed fault.
type faults struct {
	rng *rand.Rand
	// rate is each fault's probability for a call that it can affect.
	rate [numFaults]float64
	off  bool
	// n counts the faults so far. The count also gives each fault its sequence number.
	n int
	// Faults with a sequence number above limit are suppressed.
	limit int
	// skip holds the sequence numbers of individual faults that must not be injected, even if they are within limit.
	skip  map[int]bool
	count [numFaults]int
}

// newFaults randomly chooses the kinds of fault in a simulation, and their rates. Some simulations have one kind, and others have many.
func newFaults(rng *rand.Rand, limit int, skip map[int]bool) *faults {
	f := &faults{rng: rng, limit: limit, skip: skip}
	share := []float64{0.15, 0.35, 0.7}[rng.IntN(3)]
	level := []float64{0.5, 1.5, 4}[rng.IntN(3)]
	base := [numFaults]float64{
		CrashBefore: 0.002, CrashAfter: 0.004, Broken: 0.004, Lost: 0.004, Echo: 0.006, Throttled: 0.01, Refused: 0.04,
		Late: 0.003, Stale: 0.1, Duplicate: 0.03, Abort: 0.0012, KillProcess: 0.0008, ForceUnlock: 0.0012, SecondWriter: 0.0012,
		NoticeLost: 0.4, Skew: 0.1,
	}
	for i := range base {
		enabled := rng.Float64() < share
		factor := 0.5 + rng.Float64()
		if enabled {
			f.rate[i] = base[i] * level * factor
		}
	}
	return f
}

// happens decides at random whether a fault of the given kind occurs now.
func (f *faults) happens(kind Fault) bool {
	hit := f.rng.Float64() < f.rate[kind]
	return hit && f.take(kind)
}

// take gives the next sequence number to a fault that is about to be injected. It returns false if the fault must not be injected, because
// faults are turned off or f.limit or f.skip excludes that number.
func (f *faults) take(kind Fault) bool {
	if f.off {
		return false
	}
	f.n++
	if f.n > f.limit || f.skip[f.n] {
		return false
	}
	f.count[kind]++
	return true
}

// decide randomly chooses the fault, if any, for a call.
func (f *faults) decide(g *gate) Fault {
	u := f.rng.Float64()
	if g.p.noFaults {
		return None
	}
	if g.p.moving {
		// Make faults six times as likely while a stack's state is being moved to S3 keys with an account prefix. Such a move happens only
		// once and makes few calls, so it would otherwise rarely get a fault.
		u /= 6
	}
	if g.kind&rareCall != 0 {
		u /= 5
	}
	try := func(kind Fault) bool {
		u -= f.rate[kind]
		return u < 0
	}
	chosen := None
	pick := func(kinds ...Fault) {
		for _, k := range kinds {
			if chosen == None && try(k) {
				chosen = k
			}
		}
	}
	if !g.late && !g.p.noDelays && (!g.p.host || g.kind&invokes != 0) {
		pick(Late)
	}
	switch {
	case g.kind&reads != 0:
		pick(CrashBefore, Broken)
		if g.kind&lists != 0 {
			pick(Stale)
		}
	case g.kind&provides != 0:
		pick(CrashBefore, CrashAfter, Broken, Lost, Throttled)
		if g.kind&writes != 0 {
			pick(Refused)
		}
	case g.kind&writes != 0:
		pick(CrashBefore, CrashAfter, Broken, Lost)
		if g.kind&conditional != 0 {
			pick(Echo)
		}
	case g.kind&invokes != 0:
		pick(Throttled, Lost, Duplicate)
	case g.kind&starts != 0:
		pick(Broken, Lost)
	case g.kind&notices != 0:
		pick(NoticeLost)
	}
	if g.p.host && (chosen == CrashBefore || chosen == CrashAfter) {
		return None
	}
	if chosen == None || !f.take(chosen) {
		return None
	}
	return chosen
}
