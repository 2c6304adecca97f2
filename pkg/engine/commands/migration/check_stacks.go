package migration

import (
	"context"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
)

// CheckStacks compares CloudFormation stacks with what a migration would make of them. It starts no run and only reads from AWS. The
// engine needs CloudFormation, and stores that are empty and temporary. It calls begin before each check, and the checks run concurrently.
func CheckStacks(ctx context.Context, e *run.Engine, stacks []request.Stack, begin func(stack string)) []tasks.CheckedStack {
	checked := make([]tasks.CheckedStack, len(stacks))
	conclusive := make([]bool, len(stacks))
	check := func(i int) {
		if ctx.Err() == nil {
			begin(stacks[i].Name)
			checked[i], conclusive[i] = checkStack(ctx, e, stacks[i])
		}
	}

	var checks errgroup.Group
	checks.SetLimit(tasks.ConcurrentMigrations)
	for i := range stacks {
		checks.Go(func() error {
			check(i)
			return nil
		})
	}
	_ = checks.Wait() // The findings have the errors.

	// The checks may have throttled each other, so those that such an error has affected are repeated one at a time.
	for i := range stacks {
		if !conclusive[i] && len(stacks) > 1 {
			check(i)
		}
	}
	return checked
}

func checkStack(ctx context.Context, e *run.Engine, stack request.Stack) (_ tasks.CheckedStack, conclusive bool) {
	req := request.Request{RunID: run.NewRunID(e.Clock.Now()), Command: tasks.Migrate, Stacks: []request.Stack{stack}}
	req.Region = stack.Region
	return Check(ctx, e.ReadingSession(req))
}
