package runstore

import (
	"fmt"
	"testing"
)

func TestAProcessKeepsTheWavesThatItHasReadLast(t *testing.T) {
	var c WaveCache
	put := func(n int) { c.put(fmt.Sprint(n), Wave{Wave: n}) }
	for n := range 6 {
		put(n)
	}
	put(3)
	put(6)
	for n, kept := range []bool{false, false, false, true, true, true, true} {
		if w, ok := c.get(fmt.Sprint(n)); ok != kept || ok && w.Wave != n {
			t.Errorf("wave %d: %+v, %v", n, w, ok)
		}
	}
	if len(c.last) != cachedWaves {
		t.Errorf("%d waves are kept", len(c.last))
	}
}
