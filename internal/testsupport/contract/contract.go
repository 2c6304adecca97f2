// Package contract runs conformance suites. A suite lists the guarantees of an interface as sentences, each with a test that every
// implementation must pass.
package contract

import (
	"maps"
	"slices"
	"testing"
)

// Promises is a conformance suite for an interface S. Each key is a sentence that states a guarantee, and its value is the test of that
// guarantee.
type Promises[S any] map[string]func(*testing.T, S)

// Check runs each test of the suite as a subtest. It calls open to get a new instance of the implementation for each test.
func (p Promises[S]) Check(t *testing.T, open func(*testing.T) S) {
	for _, sentence := range slices.Sorted(maps.Keys(p)) {
		t.Run(sentence, func(t *testing.T) { p[sentence](t, open(t)) })
	}
}
