package scheduler

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestWhichOperationsTheLastWaveHasLeftAlone(t *testing.T) {
	tr := &Turn{Number: 5}
	held := runlog.Lease{Holder: "process"}
	for _, c := range []struct {
		name string
		op   runlog.Op
		want bool
	}{
		{"in the hands of its provider", runlog.Op{Status: runlog.OpRunning, Wave: 4}, false},
		{"its function has not come back", runlog.Op{Status: runlog.OpRunning, Wave: 4, Lease: held}, true},
		{"its function was not invoked again", runlog.Op{Status: runlog.OpRunning, Wave: 3}, true},
		{"it has ended", runlog.Op{Status: runlog.OpSucceeded, Wave: 3, Lease: held}, false},
	} {
		if got := tr.struck(c.op); got != c.want {
			t.Errorf("%s: struck = %v, want %v", c.name, got, c.want)
		}
	}
}
