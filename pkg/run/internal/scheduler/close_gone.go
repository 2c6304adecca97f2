package scheduler

import (
	"context"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// finishDestroy removes the files of a stack of which nothing is left.
func (c Closer) finishDestroy(ctx context.Context, h *runlog.Header, req request.Request, file planner.File, ops map[string]runlog.Op, l *workingstate.State) error {
	if len(l.Record.Resources) > 0 || len(l.Cleanup) > 0 {
		return nil
	}
	kept, err := c.retained(file, ops)
	if err != nil {
		return err
	}
	c.reportGone(ctx, h, l, kept)
	if err := c.emptied(ctx, h, l); err != nil {
		return err
	}
	c.indexExports(ctx, h, req, nil)
	return nil
}

// finishReplay takes what has been undone out of the rollback journal. Where that was the stack's first deploy, and
// nothing is left of it, the record goes too.
func (c Closer) finishReplay(ctx context.Context, h *runlog.Header, req request.Request, file planner.File, ops map[string]runlog.Op, l *workingstate.State, result runlog.Result) (runlog.Result, error) {
	if len(file.Plan.Irreversible) > 0 && result == runlog.ResultSucceeded {
		result = runlog.ResultPartial
	}
	if result == runlog.ResultSucceeded {
		if err := c.revertOrphans(ctx, h, file, file.Reverted, l); err != nil {
			return result, err
		}
		if err := c.restorePublished(ctx, h, req, file, l); err != nil {
			return result, err
		}
	}
	left, err := c.Journal.Pop(ctx, h.State(), file.Replay, ops)
	if err != nil || left > 0 || !file.Replay.Initial || !l.Empty() {
		return result, err
	}
	if err := c.forget(ctx, h, l); err != nil {
		return result, err
	}
	c.indexExports(ctx, h, req, nil)
	return result, nil
}

// emptied leaves of a stack that has no resources any more what still has to be known: its orphans. Without any, nothing.
func (c Closer) emptied(ctx context.Context, h *runlog.Header, l *workingstate.State) error {
	if l.Empty() {
		return c.forget(ctx, h, l)
	}
	if len(l.Record.Outputs) != 0 || len(l.Record.Imports) != 0 || len(l.Record.OutputReads) != 0 {
		l.Record.Outputs, l.Record.Imports, l.Record.OutputReads, l.Changed = map[string]any{}, nil, nil, true
	}
	gen := state.Generation{Account: h.Stack.Account}
	if l.Generation != nil {
		gen = *l.Generation
	}
	if err := c.Save(ctx, l, *h, gen); err != nil {
		return err
	}
	h.StateETag, h.SidecarETag = l.StateETag, l.SidecarETag
	return c.dropJournal(ctx, h, l)
}

// forget removes the files of a stack of which nothing is left.
func (c Closer) forget(ctx context.Context, h *runlog.Header, l *workingstate.State) error {
	if err := l.SaveRetainedAssets(ctx, c.States.Of(h.State())); err != nil {
		return err
	}
	if err := c.forgetInstance(ctx, l, h.State()); err != nil {
		return err
	}
	if l.Stands != nil {
		if err := c.States.Of(h.State()).Delete(ctx, l.StateETag); err != nil {
			return err
		}
	}
	if l.SidecarETag != "" {
		if err := c.States.Of(h.State()).DeleteSidecar(ctx, l.SidecarETag); err != nil {
			return err
		}
	}
	return c.dropJournal(ctx, h, l)
}

// forgetInstance removes what cdkd keeps beside a record, before the record goes.
func (c Closer) forgetInstance(ctx context.Context, l *workingstate.State, ref runlog.StateAddress) error {
	if l.Stands == nil {
		return nil
	}
	var both errgroup.Group
	both.Go(func() error { return c.States.Of(ref).DeleteTokens(ctx) })
	if l.Stands.StackInstanceID != "" {
		both.Go(func() error { return c.States.Of(ref).DeleteInstance(ctx) })
	}
	return both.Wait()
}

// dropJournal removes the rollback journal as it stood when the run came to close: never one that a later run has begun.
func (c Closer) dropJournal(ctx context.Context, h *runlog.Header, l *workingstate.State) error {
	if l.JournalETag == "" {
		return nil
	}
	if err := c.dropNested(ctx, h.State(), l.Record); err != nil {
		return err
	}
	return c.States.Of(h.State()).DeleteJournal(ctx, l.JournalETag)
}

// retained are the resources that a destroy has kept.
func (c Closer) retained(file planner.File, ops map[string]runlog.Op) ([]state.Retained, error) {
	var kept []state.Retained
	for _, planned := range file.Plan.Operations {
		op := ops[planned.ID]
		if planned.Action != plan.ActionForget || op.Status != runlog.OpSucceeded {
			continue
		}
		was, err := workingstate.DecodeResource(op.Before)
		if err != nil {
			return nil, err
		}
		if was != nil {
			kept = append(kept, state.Retained{
				LogicalID: planned.LogicalID, ResourceType: was.ResourceType, PhysicalID: was.PhysicalID, KeptAt: c.Clock.Now().UnixMilli(),
				AssetsRecorded: true,
			})
		}
	}
	return kept, nil
}

// reportGone leaves word for cdkd that a stack is gone: what it has kept, and that its name is free. Both are for its checks
// of names alone, so that a failure is a warning.
func (c Closer) reportGone(ctx context.Context, h *runlog.Header, l *workingstate.State, kept []state.Retained) {
	if l.Stands == nil {
		return
	}
	problems := []error{c.States.Of(h.State()).Unregister(ctx)}
	if l.Stands.StackInstanceID != "" {
		problems = append(problems, c.States.Of(h.State()).KeepRetained(ctx, kept))
	}
	for _, err := range problems {
		if err != nil {
			h.Diagnostics = append(h.Diagnostics, diag.Diagnostic{
				Severity: diag.Warning, Stack: h.Stack.Name, Summary: "the stack could not be removed from cdkd's files", Detail: err.Error(),
			})
		}
	}
}
