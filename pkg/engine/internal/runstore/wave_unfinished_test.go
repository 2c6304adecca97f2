package runstore

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestOnlyAFailureThatSaysSoLeavesAStackUnfinished(t *testing.T) {
	says := &runlog.OpError{Code: CodeStackUnfinished}
	if !NestedUnfinished(runlog.Op{Status: runlog.OpFailed, Error: says}) || NestedUnfinished(runlog.Op{Status: runlog.OpRunning, Error: says}) || NestedUnfinished(runlog.Op{Status: runlog.OpFailed}) {
		t.Fail()
	}
}
