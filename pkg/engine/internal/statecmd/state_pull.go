package statecmd

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// Pull reports a stack's state exactly as it is stored.
func Pull(ctx context.Context, s *Session) error {
	var in tasks.PullInput
	st, err := open(ctx, s, &in, &in.Stack)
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

// open decodes the task's input into in, and opens the stack that name then holds. name points to a field of in. The stack's state may be
// damaged.
func open(ctx context.Context, s *Session, in any, name *string) (*Stack, error) {
	if err := s.Input(in); err != nil {
		return nil, err
	}
	return s.StackEvenIfDamaged(ctx, addrs.StackRef{Name: *name})
}
