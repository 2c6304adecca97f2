package lazy

import (
	"sync/atomic"
)

// Shared is like sync.OnceValues, for a function that may sleep. While f runs, concurrent callers wait on a channel instead of a mutex, so
// that the virtual clock of testing/synctest can advance.
func Shared[T any](f func() (T, error)) func() (T, error) {
	var started atomic.Bool
	var value T
	var err error
	done := make(chan struct{})
	return func() (T, error) {
		if started.Swap(true) {
			<-done
			return value, err
		}
		defer close(done)
		value, err = f()
		return value, err
	}
}
