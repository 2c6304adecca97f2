package task

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// refusePreviews refuses a command that could bring a resource into the stack of a preview, where it would be deleted with the preview.
// Only the deploy of a preview names a group, and it moves resources among its own stacks. The command refactor checks each move itself.
func (s *Session) refusePreviews(ctx context.Context) error {
	if s.header.Command == tasks.Refactor {
		return nil
	}
	return parallel.Each(s.Request.Stacks, func(stack request.Stack) error {
		files := s.Planner.States.Of(stack.State())
		sidecar, _, err := files.LoadSidecar(ctx)
		if state.IsNotFound(err) || state.IsDamaged(err) {
			return nil
		}
		if err != nil {
			return err
		}
		if !stackgroup.MemberOf(nil, sidecar).Preview {
			return nil
		}
		rec, _ := files.Look(ctx) // Without a readable state, the sidecar decides.
		if m := stackgroup.MemberOf(rec, sidecar); m.Preview && m.Name != s.Request.Options.Group.Name {
			return diag.Diagnostics{{
				Severity: diag.Error, Code: codes.StackInPreview, Stack: stack.Name, Summary: "stack " + stack.Name + " belongs to preview " + m.Name,
				Detail: "nothing can be imported or moved into a preview, because it is destroyed when it expires", Next: "Use a permanent stack.",
			}}
		}
		return nil
	})
}
