package scheduler

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// The search for a recent deploy reads at most maxRecentRuns runs. Runs are listed by their start, and a deploy that has just ended may
// have begun up to longestDeploy ago.
const (
	maxRecentRuns = 200
	longestDeploy = 3 * time.Hour
)

// followsAnotherDeploy reports whether an earlier command may have just written a role or a policy that an operation needs. That only
// counts for an error of provider.KindPropagation, in a stack that relies on others.
//
// Only the planner may list runs, and it should not do so in a deploy without errors. The result is therefore true until the operation has
// had such an error. The attempt after that is the last one, unless the run log has a recent deploy.
func (s *StackTurn) followsAnotherDeploy(ctx context.Context, planned plan.Operation) bool {
	if !s.reliesOnOtherStacks() {
		return false
	}
	if retry.Failures(s.Ops[planned.ID])[provider.KindPropagation] == 0 {
		return true
	}
	now := s.Clock.Now()
	if s.otherDeploy == nil {
		filter := runlog.Filter{Stack: runlog.StackRef{Account: s.Header.Stack.Account}, Since: now.Add(-longestDeploy), Limit: maxRecentRuns}
		runs, err := s.Runs.ListRuns(ctx, filter)
		if err != nil {
			return true // Another attempt costs only time, and the next turn searches again.
		}
		var last time.Time
		for _, h := range runs {
			if h.Root != s.Header.Root {
				last = later(last, h.Writes.Resource)
			}
		}
		s.otherDeploy = &last
	}
	return retry.RecentlyWritten(*s.otherDeploy, now)
}

func (s *StackTurn) reliesOnOtherStacks() bool {
	stack := s.Request.Stacks[0]
	return len(stack.DependsOn) > 0 || stack.Passed != nil || len(s.File.Facts.Imports) > 0 || len(s.File.Facts.StackOutputs) > 0
}
