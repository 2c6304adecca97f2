package scheduler

import (
	"strconv"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAProcessRemembersItsLatestDecisionsUpToASize(t *testing.T) {
	var m Memory
	keep := func(run string, n, size int) {
		ops := make(map[string]runlog.Op, size)
		for i := range size {
			ops[strconv.Itoa(i)] = runlog.Op{}
		}
		m.Keep(&Turn{Header: runlog.Header{RunID: run}, Number: n, Ops: ops})
	}
	has := func(want string) {
		t.Helper()
		got := ""
		for _, d := range []string{"a1", "a2", "b1", "c1", "d1"} {
			if m.Remembers(d[:1], int(d[1]-'0')) {
				got += d
			}
		}
		if got != want {
			t.Errorf("it remembers %q, want %q", got, want)
		}
	}
	keep("a", 1, 1)
	keep("a", 2, 1)
	keep("b", 1, maxCachedOps-1)
	keep("c", 1, 1)
	has("a2b1c1")
	keep("d", 1, 1)
	has("b1c1d1")
	if m.take("b", 1) == nil || m.take("c", 2) != nil || m.take("a", 2) != nil {
		t.Error("only the very decision is handed out")
	}
	has("d1")
}
