// Package parallel makes independent calls concurrently, and returns their results in order.
package parallel

import (
	"runtime"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
)

// limit is how many calls run at once.
const limit = 64

// Map calls f for each item concurrently, and returns the results in the order of the items. An error stops the calls that wait for
// room. Map waits for all calls that have begun, and returns the error of the earliest item.
//
// If a call ends its goroutine, as in a simulated crash, Map ends that of its caller too.
func Map[T, R any](items []T, f func(T) (R, error)) ([]R, error) {
	if len(items) == 1 {
		result, err := f(items[0])
		return []R{result}, err
	}
	results := make([]R, len(items))
	errs := make([]error, len(items))
	var failed atomic.Bool
	var unfinished atomic.Int64
	var calls errgroup.Group
	calls.SetLimit(limit)
	for i, item := range items {
		if i >= limit && failed.Load() {
			break
		}
		unfinished.Add(1)
		calls.Go(func() error {
			if results[i], errs[i] = f(item); errs[i] != nil {
				failed.Store(true)
			}
			unfinished.Add(-1)
			return nil
		})
	}
	_ = calls.Wait() // The errors are in errs.
	if unfinished.Load() > 0 {
		runtime.Goexit()
	}
	for _, err := range errs {
		if err != nil {
			return nil, err
		}
	}
	return results, nil
}

// Each is like Map, for calls that have no result.
func Each[T any](items []T, f func(T) error) error {
	_, err := Map(items, func(item T) (struct{}, error) { return struct{}{}, f(item) })
	return err
}
