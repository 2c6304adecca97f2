package runstore

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// fixedLog returns the same operations for every request, in their order.
type fixedLog struct {
	runlog.Store
	ops []runlog.Op
}

func (l fixedLog) OpsByID(context.Context, string, []string) ([]runlog.Op, error) { return l.ops, nil }

func TestTheInputOfALinkNeedsTheEntryOfEveryOperationBeforeIt(t *testing.T) {
	cache := &WaveCache{}
	cache.put(WaveKey("run", 1), Wave{Wave: 1, Chains: map[string][]Link{"A": {
		{Op: "B", Input: []byte(`{"stack":"of B"}`)}, {Op: "C", Input: []byte(`{"stack":"of C"}`)},
	}}})
	a, b := runlog.Op{OpID: "A", Status: runlog.OpSucceeded}, runlog.Op{OpID: "B", Status: runlog.OpSucceeded}
	read := func(ops ...runlog.Op) (OperationInput, error) {
		return WaveReader{Cache: cache, Log: fixedLog{ops: ops}}.Operation(t.Context(), "run", 1, "C")
	}
	if in, err := read(runlog.Op{OpID: "Other"}, b, a); err != nil || in.Stack != "of C" {
		t.Errorf("with all entries, the input has the stack %q, and the error is %v", in.Stack, err)
	}
	for _, ops := range [][]runlog.Op{nil, {a}, {b}} {
		if _, err := read(ops...); !errors.Is(err, runlog.ErrNotFound) {
			t.Errorf("with the entries %v, the error is %v", ops, err)
		}
	}
}

func TestAProcessKeepsTheWavesThatItHasReadLast(t *testing.T) {
	var c WaveCache
	put := func(n int) { c.put(fmt.Sprint(n), Wave{Wave: n}) }
	for n := range cachedWaves + 2 {
		put(n)
	}
	put(3)
	put(cachedWaves + 2)
	for n := range cachedWaves + 3 {
		kept := n >= 3
		if w, ok := c.files.get(waveEviction, fmt.Sprint(n)).(Wave); ok != kept || ok && w.Wave != n {
			t.Errorf("wave %d: %+v, %v", n, w, ok)
		}
	}
	if len(c.files.last) != cachedWaves {
		t.Errorf("%d waves are kept", len(c.files.last))
	}
}
