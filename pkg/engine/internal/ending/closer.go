package ending

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Closer ends runs.
type Closer struct {
	workingstate.Writer
	Sealing secrets.Vault
	Journal workingstate.Journal
	Reports Reports // nil if no caller receives reports
	Events  runstore.EventWriter
}

// Reports sends the caller of an admitted run the results that the run log does not contain. Its methods must be idempotent.
type Reports interface {
	// Planned reports the redacted plans of a plan run.
	Planned(ctx context.Context, req request.Request, views []plan.StackView) error
	// Deployed reports the outputs that a stack's template declares, with secrets redacted. runID is the ID of the stack's own run.
	Deployed(ctx context.Context, req request.Request, runID string, outputs map[string]any) error
	// Failed reports the detail of a run's failure in AWS's words, with the values that the run's header masks.
	Failed(ctx context.Context, req request.Request, runID, detail string) error
}

// Progress is what the last stored decision of a run says. It is zero if the run has none.
type Progress struct {
	// Done is true if the run has no decision left to make.
	Done bool
	// Cancelled is the failure of a run that a cancellation has ended early, or nil.
	Cancelled *runlog.Failure
	// Saved lists the results that are in the saved state.
	Saved []string
}

// closing is the end of one stack's run. It has what the steps share.
type closing struct {
	Closer
	ending   endings
	progress Progress
	header   *runlog.Header
	req      request.Request
	file     planner.File
	ops      map[string]runlog.Op
	ws       *workingstate.State
	// overtaken is true if the run has lost its lock, and a later run has written the state.
	overtaken bool

	// result is set by judge. A later step may turn a success into PARTIAL.
	result runlog.Result
	// nestedUnstable has the unstable resources of the runs of nested stacks, by run ID. It is set by addNested.
	nestedUnstable map[string][]runlog.Unstable
	// drift is set by startDrift, unless the run can't have changed the record of drift.
	drift *parallel.Call[struct{}]
}

// Stack ends the run of a stack after its last decision, and returns its result. The run must hold the stack's lock.
func (c Closer) Stack(ctx context.Context, h *runlog.Header, progress Progress) (runlog.Result, error) {
	run := &closing{Closer: c, ending: progress.ending(), progress: progress, header: h}
	if err := runstore.Get(ctx, c.Objects, runstore.RequestKey(h.RunID), &run.req); err != nil {
		return "", err
	}
	ctx = run.req.Stacks[0].Acting(ctx, h.RunID)
	if err := runstore.Get(ctx, c.Objects, runstore.PlanKey(h.RunID), &run.file); err != nil {
		return "", err
	}

	if err := run.load(ctx); err != nil {
		return "", err
	}
	if err := run.ConfirmLock(ctx, run.ws, *h); err != nil {
		return "", err
	}

	var err error
	if run.ops, err = c.Runs.Operations(ctx, h.RunID); err != nil {
		return "", err
	}
	if err := run.file.AddUndone(run.ops); err != nil {
		return "", err
	}
	return run.takeSteps(ctx)
}

// Recovered is Stack for a run that has died or has lost its lock. The caller has fenced the run, has taken its lock, and has ended all of
// ops. ctx must have the stack's role.
func (c Closer) Recovered(ctx context.Context, h *runlog.Header, progress Progress, file planner.File, ops map[string]runlog.Op) (runlog.Result, error) {
	run := &closing{Closer: c, progress: progress, header: h, file: file, ops: ops}
	if err := runstore.Get(ctx, c.Objects, runstore.RequestKey(h.RunID), &run.req); err != nil {
		return "", err
	}

	var err error
	if run.ending, err = run.endingOfRecovery(ctx); err != nil {
		return "", err
	}

	if err := run.load(ctx); err != nil {
		return "", err
	}
	if err := run.Files.Confirm(ctx); err != nil {
		return "", err
	}
	if _, err := run.Files.CheckFence(ctx); err != nil {
		return "", err
	}

	run.overtaken = h.LockLost && run.ws.StateETag != h.StateETag
	return run.takeSteps(ctx)
}

// ending returns the ending of a run that has made its last decision.
func (p Progress) ending() endings {
	if p.Cancelled != nil {
		return cancelled
	}
	return done
}

// endingOfRecovery returns the ending of a recovered run. One that lacked only its last decision ends as it would have ended itself.
// A deploy that goes forward is the exception, because a person who has killed it may still want to roll it back.
func (c *closing) endingOfRecovery(ctx context.Context) (endings, error) {
	h := c.header
	goesForward := h.Command == runlog.CommandDeploy && !c.rollsBack()
	switch {
	case h.LockLost:
		return lostLock, nil
	case c.progress.Done:
		return c.progress.ending(), nil
	case goesForward, h.Decision == 0:
		return died, nil
	}

	current := c.file.Plan
	if h.Command == runlog.CommandDeploy {
		var err error
		if current, err = c.rollbackPlan(ctx); err != nil {
			return 0, err
		}
	}
	if c.allSucceeded(current) {
		return done, nil
	}
	return died, nil
}

// load attaches the run to its lock, and reads its working state and the version of its rollback journal. The caller must confirm the lock
// afterwards.
func (c *closing) load(ctx context.Context) (err error) {
	if err := c.Attach(ctx, *c.header); err != nil {
		return err
	}

	files := c.States.Of(c.header.State())
	if c.ws, err = c.file.LoadWorking(ctx, files); err != nil {
		return err
	}

	// An unreadable journal must not keep a recovery from saving the results. A step that needs the journal fails later.
	_, c.ws.JournalETag, err = files.LoadJournal(ctx)
	unreadable := state.IsDamaged(err) || format.IsRefused(err)
	if state.IsNotFound(err) || (unreadable && c.ends(recovered)) {
		return nil
	}
	return err
}

// saveResults saves the results that the state lacks. The last turn has saved them all, unless another tool has written the state since.
func (c *closing) saveResults(ctx context.Context) error {
	if c.ends(done) && c.progress.Done && c.ws.StateETag == c.header.StateETag {
		return nil
	}

	if err := c.ApplyResults(ctx, c.header, c.file.Plan, c.progress.Saved, c.ops, c.ws); err != nil {
		return err
	}
	return c.Save(ctx, c.ws, *c.header, c.file.Interim(c.ws))
}

// noteWrites records in the header what the run has last written, in the stack's files and in AWS.
func (c *closing) noteWrites() {
	h := c.header
	h.StateETag = c.ws.StateETag
	h.SidecarETag = c.ws.SidecarETag

	for _, planned := range c.file.Plan.Operations {
		h.PolicyWritten = clock.Later(h.PolicyWritten, workingstate.PolicyWritten(planned, c.ops[planned.ID]))
	}
	for _, op := range c.ops {
		h.Writes = h.Writes.Later(workingstate.WritesOf(op))
	}
}

// report adds diagnostics to the run's result.
func (c *closing) report(diags ...diag.Diagnostic) {
	c.header.Diagnostics = append(c.header.Diagnostics, diags...)
}

// rollsBack reports whether the run is a deploy that has begun its automatic rollback.
func (c *closing) rollsBack() bool { return c.header.Phase == plan.PhaseRollback }

// rollbackPlan reads the plan of that rollback.
func (c *closing) rollbackPlan(ctx context.Context) (undo plan.Plan, err error) {
	err = runstore.Get(ctx, c.Objects, runstore.RollbackKey(c.header.RunID), &undo)
	return undo, err
}

func (c *closing) allSucceeded(p plan.Plan) bool {
	return !slices.ContainsFunc(p.Operations, func(op plan.Operation) bool { return c.ops[op.ID].Status != runlog.OpSucceeded })
}
