package executor

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestOnlyAFailureWithoutEffectLetsTheNextAttemptStartAfresh(t *testing.T) {
	first := runlog.Op{Version: 1, Attempt: 1, Status: runlog.OpIntent}
	rejected := failed(first, &provider.Error{Kind: provider.KindThrottled, NoEffect: true})
	for _, c := range []struct {
		name    string
		last    runlog.Op
		attempt int
		want    bool
	}{
		{"the first attempt", runlog.Op{}, 1, false},
		{"an interrupted attempt", first, 1, true},
		{"after a failure with an unknown outcome", failed(first, &provider.Error{Kind: provider.KindThrottled}), 2, true},
		{"after a failure without effect", rejected, 2, false},
		{"an interrupted attempt after a failure without effect", runlog.Op{Version: 3, Attempt: 2, Status: runlog.OpIntent}, 2, true},
	} {
		if got := mayHaveHadEffect(c.last, c.attempt); got != c.want {
			t.Errorf("%s: an earlier effect is possible: %t, want %t", c.name, got, c.want)
		}
	}
}
