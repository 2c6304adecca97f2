package parallel

// Call is a call that runs in the background. It is safe for concurrent use.
type Call[R any] struct {
	done   chan struct{}
	result R
	err    error
}

// Start calls f in the background. A caller that may not need the result defers Wait, so that the call does not outlive it.
func Start[R any](f func() (R, error)) *Call[R] {
	c := &Call[R]{done: make(chan struct{})}
	go func() {
		defer close(c.done)
		c.result, c.err = f()
	}()
	return c
}

// Wait waits until the call has ended.
func (c *Call[R]) Wait() { <-c.done }

// Result waits until the call has ended, and returns what it has returned.
func (c *Call[R]) Result() (R, error) {
	c.Wait()
	return c.result, c.err
}
