package runlog_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAnEntryAndItsCopiesAreDecodedOnce(t *testing.T) {
	calls := 0
	count := func([]byte) (int, error) {
		calls++
		return calls, nil
	}

	op := runlog.Op{Before: runlog.EntryOf(`{}`)}
	for _, op := range []runlog.Op{op, op} {
		if got, _ := op.Before.Decoded(count); got != 1 {
			t.Errorf("got the result of decoding number %d, want the first", got)
		}
	}
}
