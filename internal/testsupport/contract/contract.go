// Package contract runs conformance suites. A suite lists the guarantees of an interface as sentences, each with a test that every
// implementation must pass.
package contract

import (
	"maps"
	"slices"
	"testing"
)

// Promises are the tests of a contract, keyed by a sentence that states the guarantee being tested.
type Promises[S any] map[string]func(*testing.T, S)

// Check runs each test on a new instance of the implementation, created by the open callback.
func (p Promises[S]) Check(t *testing.T, open func(*testing.T) S) {
	for _, sentence := range slices.Sorted(maps.Keys(p)) {
		t.Run(sentence, func(t *testing.T) { p[sentence](t, open(t)) })
	}
}
