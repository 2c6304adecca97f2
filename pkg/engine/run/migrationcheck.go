package run

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/migration"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/statecmd"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
)

// CheckMigration compares a CloudFormation stack with what a migration would make of it. It starts no run and only reads from AWS. The
// engine needs CloudFormation, and stores that are empty and temporary.
func CheckMigration(ctx context.Context, e *Engine, stack request.Stack) tasks.CheckedStack {
	req := request.Request{RunID: NewRunID(e.Clock.Now()), Command: tasks.Migrate, Stacks: []request.Stack{stack}}
	req.Region = stack.Region
	return migration.Check(ctx, statecmd.Reading(e.planner(), e.Clock, req))
}
