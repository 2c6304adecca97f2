package wave

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/runlog"
)

func TestOnlyAFailureThatSaysSoLeavesAStackUnfinished(t *testing.T) {
	says := &runlog.OpError{Code: StackUnfinished}
	if !Unfinished(runlog.Op{Status: runlog.OpFailed, Error: says}) || Unfinished(runlog.Op{Status: runlog.OpRunning, Error: says}) || Unfinished(runlog.Op{Status: runlog.OpFailed}) {
		t.Fail()
	}
}
