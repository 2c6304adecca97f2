package bridge

import (
	"slices"
	"sync"
)

// kills holds the state of KillAt, which lets a test kill running Lambda invocations when they make particular AWS calls.
type kills struct {
	mu sync.Mutex
	// at lists the AWS calls, by sequence number, at which a Lambda invocation is still to be killed. The numbers are in ascending order.
	at []int
	// calls counts the AWS calls since the last call to KillAt.
	calls   int
	serving []*process
}

// KillAt chooses the upcoming AWS calls at which the calling function is killed. Calls are numbered from 0, across all functions. The
// emulator executes a chosen call, and then all running invocations of the calling function fail with ErrorExit. KillAt replaces any
// earlier choice.
func (b *Bridge) KillAt(calls ...int) {
	b.kills.mu.Lock()
	defer b.kills.mu.Unlock()
	b.kills.at = slices.Sorted(slices.Values(calls))
	b.kills.calls = 0
}

// serve passes an event to a process. While the event is being handled, the process is registered so that KillAt can kill it.
func (b *Bridge) serve(p *process, e Event) (r Result, delivered bool) {
	k := &b.kills
	k.mu.Lock()
	k.serving = append(k.serving, p)
	k.mu.Unlock()
	r, delivered = p.serve(b.base, e)
	k.mu.Lock()
	defer k.mu.Unlock()
	k.serving = slices.DeleteFunc(k.serving, func(other *process) bool { return other == p })
	return r, delivered
}

// called counts an AWS call made by a Lambda function. If this call was passed to KillAt, it also kills that function's running
// invocations. If none is running, the kill is postponed to the next AWS call.
func (k *kills) called(function string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.calls++; len(k.at) == 0 || k.calls <= k.at[0] {
		return
	}
	before := len(k.serving)
	k.serving = slices.DeleteFunc(k.serving, func(p *process) bool {
		if p.function.Name != function {
			return false
		}
		p.kill()
		return true
	})
	if len(k.serving) < before {
		k.at = k.at[1:]
	}
}
