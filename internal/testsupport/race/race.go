// Package race runs calls concurrently, to test invariants under contention.
package race

import (
	"errors"
	"slices"
	"sync"
	"testing"
)

// All starts n calls of f at once and returns what each of them returned.
func All(n int, f func(i int) error) []error {
	errs := make([]error, n)
	start := make(chan struct{})
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() {
			<-start
			errs[i] = f(i)
		})
	}
	close(start)
	all.Wait()
	return errs
}

// Winner returns the index of the only nil error. It fails the test unless exactly one error is nil and every other error matches one of
// the given expected errors.
func Winner(t testing.TB, errs []error, lost ...error) int {
	t.Helper()
	won := -1
	for i, err := range errs {
		switch {
		case err == nil && won >= 0:
			t.Fatalf("both %d and %d have won", won, i)
		case err == nil:
			won = i
		case !slices.ContainsFunc(lost, func(l error) bool { return errors.Is(err, l) }):
			t.Fatalf("loser %d: %v", i, err)
		}
	}
	if won < 0 {
		t.Fatal("nobody has won")
	}
	return won
}
