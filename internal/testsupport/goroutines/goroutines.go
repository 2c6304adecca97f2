// Package goroutines tunes the Go runtime for tests that run the engine many times.
package goroutines

import (
	"runtime"
	"sync"
)

const (
	idlers    = 200
	frameSize = 28 << 10
)

// StartWithLargeStacks makes new goroutines start with a stack of about 32 KiB. The engine starts many short-lived goroutines, and growing
// their stacks would take a twentieth of a test's time. Call it in TestMain.
//
// The runtime has no setting for this, but uses the average size of the stacks at the last garbage collection. The function therefore
// leaves idle goroutines with large stacks behind.
func StartWithLargeStacks() {
	var started sync.WaitGroup
	started.Add(idlers)
	for i := range idlers {
		go idle(i, &started)
	}
	started.Wait()
	runtime.GC()
}

// idle waits forever. It uses its array afterwards, so that the compiler must keep it on the stack.
//
//go:noinline
func idle(i int, started *sync.WaitGroup) byte {
	var frame [frameSize]byte
	started.Done()
	<-make(chan struct{})
	return frame[i]
}
