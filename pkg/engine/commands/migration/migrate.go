package migration

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// FromCloudFormation migrates a stack from CloudFormation. It builds the stack's state, and deletes the CloudFormation stack while
// retaining its resources.
func FromCloudFormation(ctx context.Context, s *task.Session) error {
	ctx, h, err := openHandover(ctx, s, "import")
	if err != nil {
		return err
	}
	var family []*task.Stack
	if h.mark == nil {
		family, err = h.buildState(ctx)
	} else {
		family, err = s.Family(ctx, h.root)
	}
	if err == nil && !h.in.Abort {
		h.recordCDKStorage()
	}
	switch {
	case err != nil:
		return err
	case h.in.Abort:
		return h.abortMigration(ctx, family)
	case s.DryRun || h.mark == nil:
		h.report(family, false, always(tasks.Imported))
		return nil
	}
	done, err := h.retire(ctx, family)
	switch {
	case done:
		for _, st := range family {
			setMark(st, nil)
		}
		h.report(family, true, always(tasks.Imported))
		return nil
	case h.mark.Decided:
		refused, err := h.withAdvice(err, "The resources are in the state. Run the command again to retire the old stack, or with --abort.")
		return cmp.Or(err, refused.Err())
	}
	refused, err := h.withAdvice(err, "The stack stays with CloudFormation.")
	if len(refused) == 0 {
		return err
	}
	s.Note(refused...)
	return h.abortMigration(ctx, family)
}

// abortMigration removes the new state again. That is only possible until CloudFormation starts to delete its stack.
func (h *handover) abortMigration(ctx context.Context, family []*task.Stack) error {
	old, err := h.cfn.Stack(ctx, h.mark.Stacks[0])
	if err != nil {
		return err
	}
	released := old == nil || strings.HasPrefix(old.Status, "DELETE_")
	if !released && h.mark.Decided && h.root.Working.Record.SignalReceiver != "" {
		if released, _, err = h.receiverProgress(ctx, old); err != nil {
			return err
		}
		released = released || old.Busy()
	}
	if released {
		return h.root.Refusal("too_late_to_abort", "", "CloudFormation has let go of the stack already",
			"Finish the import, without --abort. ", diag.Slipway("export"), " then hands it back.")
	}
	for _, st := range family {
		st.Remove = true
	}
	h.Note(diag.Diagnostic{
		Severity: diag.Warning, Code: "migration_aborted", Stack: h.root.Name,
		Summary: "CloudFormation may retain every resource of the stack until the next cdk deploy",
	})
	h.report(family, true, always(tasks.Aborted))
	return nil
}

// retire makes the CloudFormation stacks retain all resources, and then deletes those stacks.
func (h *handover) retire(ctx context.Context, family []*task.Stack) (bool, error) {
	setMark(h.root, h.mark)
	if err := h.CheckpointOwners(ctx); err != nil {
		return false, err
	}

	if !h.mark.Decided {
		h.Progress(ctx, "making CloudFormation retain the resources of "+h.root.Name)
		if done, err := h.runSteps("retain", len(family), func(step string, i int) (bool, error) { return h.retain(ctx, step, family[i]) }); !done {
			return false, err
		}
		h.mark.Decided = true
		if err := h.save(ctx); err != nil {
			return false, err
		}
	}

	h.Progress(ctx, "deleting the CloudFormation stack of "+h.root.Name)
	return h.runSteps("delete", len(family), func(step string, i int) (bool, error) {
		if family[i].Working.Record.SignalReceiver != "" {
			return h.becomeReceiver(ctx, step, family[i])
		}
		if retains, err := h.retain(ctx, step, family[i]); !retains { // Someone may have deployed it since.
			return false, err
		}
		return h.cfn.Remove(ctx, family[i].Working.Record.Handover().Stacks[0])
	})
}

// retain makes a CloudFormation stack retain its resources. It returns true once the stack retains exactly the resources that were
// imported.
func (h *handover) retain(ctx context.Context, step string, st *task.Stack) (bool, error) {
	mark := st.Working.Record.Handover()
	if mark == nil || len(mark.Stacks) == 0 {
		return false, st.Refusal("state_conflict", "", "another tool has written the state of stack "+st.Name, "")
	}
	driver := h.cfn
	driver.Service = withAppText{driver.Service, h.Session, st.Name}
	if done, err := driver.Retain(ctx, step, mark.Stacks[0]); !done {
		return false, err
	}
	old, err := h.cfn.Stack(ctx, mark.Stacks[0])
	if err != nil || !old.Steady() {
		return err == nil, err
	}
	ids, err := h.cfn.Resources(ctx, old.ID)
	if err == nil && digest(ids) != mark.Resources {
		err = st.Refusal("cloudformation_stack_changed", "", "CloudFormation has changed the resources of its stack "+old.Name+" since they were imported", "")
	}
	return err == nil, err
}

// digest returns a digest of physical IDs by logical ID. It is deterministic, because fmt prints a map in key order.
func digest(ids map[string]string) string { return runstore.Digest(fmt.Sprintf("%q", ids)) }
