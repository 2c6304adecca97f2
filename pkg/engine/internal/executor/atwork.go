package executor

import (
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/providers/parentlock"
)

// AtWork tracks the operations that this process is executing. Recovery uses it to find out whether a lease of this process is still in
// use, because an invocation keeps running after its execution was stopped. The zero value is ready to use, and AtWork is safe for
// concurrent use.
type AtWork struct {
	mu  sync.Mutex
	ops map[[2]string]int // invocations by run and operation; a message may be delivered twice
	// awaited has, for each run whose current wave this process has scheduled, the conditions for ending that wave early.
	awaited map[string]*awaited
	// watches has the runs whose assets are being published without a time limit.
	watches map[string]*cancellationWatch
	// stops has the checks of the operations that are being executed.
	stops map[string]*stopWatch
	// retries has, for the recent waves, since when one of their operations has been waiting to repeat a request.
	retries map[waveID]time.Time
	// parents has the locks with which the siblings of a run take turns.
	parents parentlock.Set
}

// begin marks an operation as being executed until end is called.
func (a *AtWork) begin(runID, opID string) (end func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.ops == nil {
		a.ops = map[[2]string]int{}
	}
	key := [2]string{runID, opID}
	a.ops[key]++
	return func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		if a.ops[key]--; a.ops[key] == 0 {
			delete(a.ops, key)
		}
	}
}

// On reports whether this process is executing an operation.
func (a *AtWork) On(runID, opID string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.ops[[2]string{runID, opID}] > 0
}
