package executor

import (
	"context"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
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

// tokenCleaner records the tokens whose temporary data it removes.
type tokenCleaner struct{ tokens []string }

func (c *tokenCleaner) Clean(_ context.Context, req provider.Request) error {
	c.tokens = append(c.tokens, req.Token)
	return nil
}

func TestTheTemporaryDataOfADeleteBeforeACreateIsRemovedToo(t *testing.T) {
	cleaner := &tokenCleaner{}
	input := runstore.OperationInput{Operation: plan.Operation{Action: plan.ActionReplace, DeleteFirst: true}}

	Executor{CustomCleaner: cleaner}.clean(t.Context(), "run", input, runlog.Op{Type: "Custom::Thing", Token: "t", Status: runlog.OpSucceeded})

	if want := []string{"t", "t-old"}; !slices.Equal(cleaner.tokens, want) {
		t.Errorf("the data of the tokens %q was removed, want %q", cleaner.tokens, want)
	}
}
