package draft

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// DescribeEdit returns the report's entry for an action on a resource.
func DescribeEdit(st *task.Stack, action, id string, r *state.Resource) tasks.Edit {
	return tasks.Edit{
		Action: action, Stack: st.Name, Account: st.Account, LogicalID: id, Type: r.ResourceType, PhysicalID: r.PhysicalID,
		Path: moves.Resource{Stack: st.Name, LogicalID: id, Type: r.ResourceType, Path: r.ConstructPath()}.DisplayPath(),
	}
}

// EmitEdit emits the event for an edit, and returns the edit.
func EmitEdit(st *task.Stack, e tasks.Edit) tasks.Edit {
	st.Emit(runlog.Event{Type: runlog.OpDone, Action: e.Action, LogicalID: e.LogicalID, ResourceType: e.Type, PhysicalID: e.PhysicalID, Message: e.Detail()})
	return e
}

// OpenSoleStack decodes the input of a task that works on exactly one stack, and opens that stack.
func OpenSoleStack(ctx context.Context, s *task.Session, input any) (*task.Stack, error) {
	if err := s.Input(input); err != nil {
		return nil, err
	}
	if len(s.Request.Stacks) != 1 {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_usage", Summary: string(s.Request.Command) + " works on one stack at a time", Next: "Name one.",
		}}
	}
	return s.Stack(ctx, s.Request.Stacks[0].StackRef)
}

// KeepCDKStorage marks an outermost stack as one that keeps the asset storage of cdk bootstrap.
func KeepCDKStorage(st *task.Stack) {
	if !stackstate.KeepsCDKStorage(st.Generation) {
		st.Generation = stackstate.WithCDKStorage(st.Generation)
		st.Working.Changed = true
	}
}

// CloudFormation returns the CloudFormation client for the stack of the context, or nil in the sandbox.
func CloudFormation(ctx context.Context, s *task.Session) cfn.Service {
	if s.Planner.CloudFormation == nil {
		return nil
	}
	return s.Planner.CloudFormation.CloudFormation(ctx, func(ctx context.Context, body []byte) (string, error) {
		return runstore.KeepTemplate(ctx, s.Planner.Objects, body, "template for CloudFormation")
	})
}
