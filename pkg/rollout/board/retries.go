package board

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// checkRetries takes back the advice to retry a rollout where that would be refused, or would fail as stale. The check reads the states of
// the rollout's stacks, so it comes last, when the freezes and the newer deploys have ruled out most retries.
func (r *reader) checkRetries(ctx context.Context, b Board) error {
	var advised []*Activity
	for _, t := range b.Tables {
		for _, app := range t.Apps {
			for _, cell := range app.Cells {
				for i, a := range cell.Activity {
					if a.Standing == standing.Refused && a.Next != "" {
						advised = append(advised, &cell.Activity[i])
					}
				}
			}
		}
	}

	return parallel.Each(advised, func(a *Activity) error {
		possible, err := r.CanRetry(ctx, a.Rollout)
		if err != nil {
			return fmt.Errorf("checking a retry of rollout %s: %w", a.Rollout, err)
		}
		if !possible {
			a.withdrawAdvice()
		}
		return nil
	})
}
