package run

import (
	"context"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/lock"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// planAndImport is planAndClaim under the lock for imports, if the plan imports a resource or uses a retained one again. It plans again once
// it has that lock, because another stack may have become the owner meanwhile. The run keeps the lock until its first decision has saved
// those resources in the state.
func (e stackRun) planAndImport(ctx context.Context, h runlog.Header, req request.Request) (_ planner.File, _ diag.Diagnostics, wait int, _ error) {
	file, diags, wait, err := e.planAndClaim(ctx, h, req)
	if err != nil || diags.HasErrors() || !file.Imports() {
		return file, diags, wait, err
	}
	importing := lock.RunOf(h)
	importing.Stack = lock.Owners
	attempt, err := e.locker().Take(ctx, importing)
	if err != nil {
		return file, nil, 0, err
	}
	if !attempt.Taken {
		if attempt.Held != nil && e.Clock.Now().Sub(time.UnixMilli(attempt.Held.Holder.Timestamp)) > lock.OwnersWait {
			return file, diag.Diagnostics{*e.locker().Diagnostic(ctx, importing.Stack.StackRef, attempt)}, 0, nil
		}
		return file, diag.Errorf("another run has the lock for imports", "").WithCode("imports_locked"), max(attempt.Seconds, 2), e.sleepRealTime(ctx, time.Second)
	}
	invocationOf(ctx).planned = nil
	file, diags, wait, err = e.planAndClaim(objectstore.Fresh(ctx), h, req)
	if err == nil && (diags.HasErrors() || !file.Imports()) {
		err = e.release(ctx, lock.Owners, h)
	}
	return file, diags, wait, err
}

// unlockImports releases the lock for imports of a run that may have ended before its first decision.
func (e stackRun) unlockImports(ctx context.Context, h runlog.Header) error {
	if h.Command != runlog.CommandDeploy || h.Result == runlog.ResultSucceeded || h.Decision > 1 {
		return nil
	}
	req, err := e.Request(ctx, h.RunID)
	if runstore.IsAbsent(err) || format.IsRefused(err) {
		return nil
	}
	if err != nil {
		return err
	}
	restores := slices.ContainsFunc(req.Stacks, func(s request.Stack) bool { return s.Restore != nil })
	if !req.Options.ImportExisting && !restores {
		return nil
	}
	return e.release(ctx, lock.Owners, h)
}
