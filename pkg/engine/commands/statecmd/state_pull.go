package statecmd

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// Pull reports the state of one stack or of several, exactly as it is stored.
func Pull(ctx context.Context, s *task.Session) error {
	var in tasks.PullInput
	if err := s.Input(&in); err != nil {
		return err
	}
	if len(in.Stacks) > 0 {
		return pullSeveral(ctx, s, in.Stacks)
	}

	st, err := s.StackEvenIfDamaged(ctx, addrs.StackRef{Name: in.Stack})
	if err != nil {
		return err
	}
	if err := st.RequireDeployed(); err != nil {
		return err
	}
	body, err := st.Files().Stored(ctx)
	s.Report = tasks.PullReport{Record: body}
	return err
}

func pullSeveral(ctx context.Context, s *task.Session, refs []addrs.StackRef) error {
	stacks, err := s.OpenAll(ctx, refs)
	if err != nil {
		return err
	}

	states, err := parallel.Map(task.DeployedOf(stacks), func(st *task.Stack) (tasks.PulledState, error) {
		body, err := st.Files().Stored(ctx)
		return tasks.PulledState{Stack: st.StackRef, Record: body}, err
	})
	s.Report = tasks.PullReport{States: states}
	return err
}

// open decodes the task's input into in, and opens the stack that name then holds. name points to a field of in. The stack's state may be
// damaged.
func open(ctx context.Context, s *task.Session, in any, name *string) (*task.Stack, error) {
	if err := s.Input(in); err != nil {
		return nil, err
	}
	return s.StackEvenIfDamaged(ctx, addrs.StackRef{Name: *name})
}
