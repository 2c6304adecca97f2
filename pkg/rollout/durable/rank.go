package durable

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
)

// counter stores the last rank that was assigned to a rollout. Ranks order rollouts from oldest to newest.
type counter struct {
	Rank string `json:"rank"`
}

// takeRank returns a rank for a new rollout. Ranks order rollouts from oldest to newest, regardless of the callers' clocks. The new rank is
// greater than the last one in the stored counter. Earlier releases don't update that counter, so the new rank is also greater than the
// ranks that are stored for the rollout's stacks.
func (e *Engine) takeRank(ctx context.Context, o *spec.Order) (string, error) {
	key := layout.RolloutCounter.Key()
	ctx = ahead.Read(ctx, e.Runs.Objects, key)

	claimed, err := parallel.Map(o.Targets(), func(target spec.Target) (string, error) {
		r, _, err := e.recordOf(ctx, target.Place)
		return r.Rank, err
	})
	if err != nil {
		return "", err
	}
	for {
		last, etag, err := read[counter](ctx, e, key)
		if err != nil {
			return "", err
		}
		if last != nil {
			claimed = append(claimed, last.Rank)
		}
		next := &counter{Rank: o.RankAfter(claimed)}
		// If another rollout updates the counter first, write returns that rollout's counter instead of next, and the loop tries again. The
		// loop terminates, because each conflict means that another rollout has made progress.
		if stored, err := write(ctx, e, key, next, etag); err != nil || stored == next {
			return next.Rank, err
		}
	}
}
