package migration

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// batchedVersion is the version of the marker of an export that imports in batches. Release 0.6.0 can't read its stamps, and would take
// the stack for somebody else's.
const batchedVersion = 2

// ToCloudFormation exports a stack to CloudFormation, and removes its state.
func ToCloudFormation(ctx context.Context, s *task.Session) error {
	ctx, h, err := openHandover(ctx, s, "export")
	if err != nil {
		return err
	}
	if h.root.Working.Persisted == nil {
		if there, err := h.cfn.Stack(ctx, h.in.Name); err != nil || (!there.Steady() && !h.in.All) {
			return cmp.Or(err, h.root.RequireDeployed())
		}
		h.report(nil, false, nil) // The stack has already been exported.
		return nil
	}
	family, err := s.Family(ctx, h.root)
	if err != nil {
		return err
	}
	if h.mark != nil {
		h.in.Name = h.mark.Stacks[0]
		if h.in.Abort || h.mark.Undoing {
			return h.abortExport(ctx, family)
		}
	}
	h.warnOfAssetStorage(family)
	p, err := h.plan(ctx)
	if err == nil && h.mark == nil {
		err = h.begin(ctx, p, family)
	}
	if err != nil {
		return err
	}
	if s.DryRun {
		h.report(family, false, exportAction)
		return nil
	}
	done, err := h.execute(ctx, p, family)
	switch {
	case done:
		if err := h.markExported(ctx); err != nil {
			return err
		}
		for _, st := range family {
			st.Remove = true
		}
		h.report(family, true, exportAction)
		return nil
	case h.mark.Decided:
		refused, err := h.withAdvice(err, "CloudFormation has the resources. Run the command again to finish.")
		return cmp.Or(err, p.redacted(refused).Err())
	}
	refused, err := h.withAdvice(err, "The stack stays with Slipway.")
	if len(refused) == 0 {
		return err
	}
	s.Note(p.redacted(refused)...)
	return h.abortExport(ctx, family)
}

// markExported records where the stack has gone before its state is removed, so that a later deploy is refused.
func (h *handover) markExported(ctx context.Context) error {
	s, err := h.cfn.Stack(ctx, h.in.Name)
	if err != nil || s == nil {
		return err
	}
	files, err := h.root.Writer(ctx)
	if err != nil {
		return err
	}
	return files.MarkExported(ctx, s.ID)
}

// begin adds the marker to each state, after checking that the names of the new stacks are free.
func (h *handover) begin(ctx context.Context, p *exportPlan, family []*task.Stack) error {
	for _, name := range p.stacks {
		if err := h.checkName(ctx, name); err != nil {
			return err
		}
	}
	h.mark = &state.Handover{Version: state.HandoverVersion, Command: "export", RunID: p.runID, Stacks: p.stacks}
	for _, st := range family {
		setMark(st, h.mark)
	}
	return nil
}

// execute executes the export plan, and reports whether it is complete.
func (h *handover) execute(ctx context.Context, p *exportPlan, family []*task.Stack) (bool, error) {
	if p.batched() {
		h.mark.Version = batchedVersion
	}
	if err := h.save(ctx); err != nil {
		return false, err
	}
	if done, err := h.runSteps("publish", len(p.files), func(_ string, i int) (bool, error) {
		return true, h.cfn.Publish(ctx, p.files[i].bucket, p.files[i].key, p.files[i].body)
	}); !done {
		return false, err
	}
	if !h.mark.Decided {
		if done, err := h.runSteps("import", len(p.steps), func(step string, i int) (bool, error) { return h.step(ctx, step, p.steps[i]) }); !done {
			return false, err
		}
		h.mark.Decided = true
		if err := h.save(ctx); err != nil {
			return false, err
		}
	}
	done, err := h.runSteps("finish", 1, func(step string, _ int) (bool, error) { return h.finish(ctx, step, p.final, family) })
	if done && h.root.Working.Protected(h.root.TerminationProtection) {
		err = h.cfn.Protect(ctx, h.in.Name)
	}
	return done && err == nil, err
}

// reached describes a stack, and returns the position of the step of this export that set its template. It is zero if none did.
func (h *handover) reached(ctx context.Context, name string) (s *cfn.Stack, at position, err error) {
	if s, err = h.cfn.Stack(ctx, name); err != nil || s == nil || s.Busy() || s.Empty() {
		return s, at, err
	}
	body, err := h.cfn.Template(ctx, s.ID)
	return s, positionOf(body, h.mark.RunID), err
}

// step advances a step, unless its stack is already past it.
func (h *handover) step(ctx context.Context, name string, next exportStep) (bool, error) {
	c := next.Change
	s, reached, err := h.reached(ctx, c.Stack)
	if err != nil || s.Busy() {
		return false, err
	}
	switch receiver, err := h.isReceiver(ctx, s); {
	case err != nil:
		return false, err
	case receiver:
		_, err := h.cfn.Remove(ctx, s.ID)
		return false, err
	case !reached.before(next.at) && s.Steady():
		return true, nil
	case reached.step == 0 && s.Steady():
		return false, h.foreign(s)
	}
	for _, r := range c.Imports {
		if !resourcetype.IsStack(r.Type) {
			continue
		}
		inner, err := h.cfn.Stack(ctx, r.Identifier["StackId"]) // The plan has only the stack's name.
		if err != nil {
			return false, err
		}
		if inner != nil {
			r.Identifier["StackId"] = inner.ID
		}
	}
	c.New = s == nil || s.Empty()
	return h.cfn.Apply(ctx, name, c)
}

func (h *handover) foreign(s *cfn.Stack) error {
	return h.root.Refusal("cloudformation_stack_changed", "", "someone else has deployed CloudFormation's stack "+s.Name+" meanwhile",
		"If it has the resources, remove Slipway's state with ", addrs.RemoveCommand(h.root.StackRef).Flags("--force"), ".")
}

// finish updates the stack to the app's own template.
func (h *handover) finish(ctx context.Context, name string, c cfn.Change, family []*task.Stack) (bool, error) {
	s, reached, err := h.reached(ctx, c.Stack)
	switch {
	case err != nil, s.Busy():
		return false, err
	case s == nil:
		return false, h.root.Refusal("cloudformation_stack_changed", "", "someone has deleted CloudFormation's stack "+c.Stack, "Keep the stack with --abort.")
	case reached.step == 0 && s.Steady():
		return true, nil
	case !h.memo.Done["policies"] && s.Steady():
		if h.memo.Done["policies"], err = dropPolicies(ctx, family); !h.memo.Done["policies"] {
			return false, err
		}
	}
	return h.cfn.Apply(ctx, name, c)
}

// dropPolicies deletes the original inline policies. CloudFormation has created temporary copies by now, and the final update gives those
// the original names.
func dropPolicies(ctx context.Context, family []*task.Stack) (done bool, err error) {
	for _, st := range family {
		for _, id := range slices.Sorted(maps.Keys(st.Working.Record.Resources)) {
			r := st.Working.Record.Resources[id]
			if !resourcetype.Of(r.ResourceType).CopiedOnExport {
				continue
			}
			p, req, err := st.Call(id, r)
			var progress provider.Progress
			if err == nil {
				progress, err = p.Delete(ctx, req)
			}
			if err != nil {
				return false, st.Refusal("migration_failed", id, "the policy can't be removed so that CloudFormation can create its own: "+err.Error(), "")
			}
			if !progress.Done {
				return false, nil
			}
		}
	}
	return true, nil
}

// abortExport deletes the stacks that the export has created, restores the signal receiver, and removes the markers. The templates of
// those stacks retain Slipway's resources.
func (h *handover) abortExport(ctx context.Context, family []*task.Stack) error {
	if h.mark.Decided {
		if s, err := h.cfn.Stack(ctx, h.in.Name); err != nil || s != nil {
			return cmp.Or(err, h.root.Refusal("too_late_to_abort", "", "CloudFormation has all resources already",
				"Finish the export, without --abort. ", diag.Slipway("migrate"), " then returns the stack to Slipway.").Err())
		}
	}
	h.report(family, false, always(tasks.Aborted))
	if h.DryRun {
		return nil
	}
	h.mark.Undoing = true
	if err := h.save(ctx); err != nil {
		return err
	}
	done, err := h.runSteps("undo", len(h.mark.Stacks), func(_ string, i int) (bool, error) {
		s, reached, err := h.reached(ctx, h.mark.Stacks[i])
		if err != nil || s == nil || s.Busy() {
			return s == nil, err
		}
		if reached.step > 0 || s.Empty() {
			return h.cfn.Remove(ctx, s.ID)
		}
		if receiver, err := h.isReceiver(ctx, s); err != nil || receiver {
			return receiver, err
		}
		return false, h.foreign(s)
	})
	if done {
		done, err = h.runSteps("receiver", 1, func(step string, _ int) (bool, error) { return h.restoreReceiver(ctx, step) })
	}
	if !done {
		return err
	}
	for _, st := range family {
		setMark(st, nil)
	}
	if !h.in.Abort {
		h.Note(h.root.Refusal("migration_aborted", "", "the export was aborted", "Run the command again to start over.")...)
	}
	return nil
}
