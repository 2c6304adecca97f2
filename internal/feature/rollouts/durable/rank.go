package durable

import (
	"context"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/internal/model/layout"
)

// counter has the last rank that a rollout has taken.
type counter struct {
	Rank string `json:"rank"`
}

// takeRank returns a rank that is greater than all that were taken before, whatever the callers' clocks said. Earlier releases don't use the
// counter, so the rank is also greater than those in the records of the rollout's stacks.
func (e *Engine) takeRank(ctx context.Context, o *spec.Order) (string, error) {
	claimed, err := readAll(o.Targets(), func(target spec.Target) (string, error) {
		r, _, err := e.recordOf(ctx, target.Place)
		return r.Rank, err
	})
	if err != nil {
		return "", err
	}
	key := layout.RolloutCounter.Key()
	for {
		last, etag, err := read[counter](ctx, e, key)
		if err != nil {
			return "", err
		}
		if last != nil {
			claimed = append(claimed, last.Rank)
		}
		next := &counter{Rank: o.RankAfter(claimed)}
		// write returns a different pointer if its condition fails. Each conflict means that another rollout has made
		// progress, so the loop ends.
		if stored, err := write(ctx, e, key, next, etag); err != nil || stored == next {
			return next.Rank, err
		}
	}
}
