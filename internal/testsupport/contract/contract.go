// Package contract runs conformance suites: what an interface promises, in sentences, each with the test that every implementation
// has to pass.
package contract

import (
	"maps"
	"slices"
	"testing"
)

// Promises are the tests of a contract, by the sentence that each one checks.
type Promises[S any] map[string]func(*testing.T, S)

// Check tests each promise on an implementation of its own, which open returns.
func (p Promises[S]) Check(t *testing.T, open func(*testing.T) S) {
	for _, sentence := range slices.Sorted(maps.Keys(p)) {
		t.Run(sentence, func(t *testing.T) { p[sentence](t, open(t)) })
	}
}
