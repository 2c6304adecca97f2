package bridge

import (
	"slices"
	"sync"
)

// kills ends invocations at chosen AWS calls.
type kills struct {
	mu sync.Mutex
	// at has the numbers of the remaining calls at which to kill, in ascending order. calls counts the calls since KillAt.
	at      []int
	calls   int
	serving []*process
}

// KillAt kills functions at some of their next AWS calls, which are counted from 0 over all functions. The emulator executes such a call,
// and then all running invocations of the calling function fail with ErrorExit. KillAt replaces the calls that were chosen before.
func (b *Bridge) KillAt(calls ...int) {
	b.kills.mu.Lock()
	defer b.kills.mu.Unlock()
	b.kills.at = slices.Sorted(slices.Values(calls))
	b.kills.calls = 0
}

// serve has a process serve an event, and lets KillAt find the process in the meantime.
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

// called counts a call of a function. A kill that finds no running invocation moves to the next call.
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
