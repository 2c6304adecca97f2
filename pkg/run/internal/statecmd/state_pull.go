package statecmd

import (
	"context"

	"github.com/slipway-cdk/slipway/internal/feature/tasks"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Pull reports a record as it is stored.
func Pull(ctx context.Context, s *Session) error {
	var in tasks.PullInput
	st, err := open(ctx, s, &in, &in.Stack)
	if err != nil {
		return err
	}
	if err := st.Deployed(); err != nil {
		return err
	}
	body, err := st.Files().Stored(ctx)
	s.Report = tasks.PullReport{Record: body}
	return err
}

// open reads the input of a task, and opens the stack that a member of it names. Its record may be damaged.
func open(ctx context.Context, s *Session, in any, name *string) (*Stack, error) {
	if err := s.Input(in); err != nil {
		return nil, err
	}
	return s.Salvage(ctx, runlog.StackRef{Name: *name})
}
