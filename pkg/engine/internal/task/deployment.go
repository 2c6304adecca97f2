package task

import (
	"context"
	"errors"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A deployment can take the turns of a command itself, before it opens. It then holds the locks and has the task file, and the guarantees
// of a task apply. Its header stays NEW, and its stacks get no child runs.

// inDeployment reports whether the session belongs to a deployment.
func (s *Session) inDeployment() bool { return s.header.Command == runlog.CommandDeploy }

// Drafted is the outcome of Runner.Draft.
type Drafted struct {
	// States has the states as the command would leave them. Moved has the ETags of those that differ, by runstore.StackID.
	States stackstate.Bucket
	Moved  map[string]request.Moved
	// Seen has the ETag of each state that the command has read.
	Seen map[string]string
}

// Draft takes a turn in memory, for the plan of a deployment. It takes no lock, waits for none, and stores nothing.
func (r Runner) Draft(ctx context.Context, h runlog.Header, req request.Request, turn func(context.Context, *Session) error) (Drafted, error) {
	req.Options.WaitForLock = 0
	s := &Session{Request: req, Planner: r.Planner, Clock: r.Clock, DryRun: true, runner: r, header: h, file: &taskFile{}}
	if err := turn(ctx, s); err != nil {
		return Drafted{}, err
	}
	changes, err := s.changes()
	if err != nil {
		return Drafted{}, err
	}
	draft := r.States.Draft()
	for _, c := range changes {
		l, err := workingstate.Load(ctx, draft.Of(c.Stack))
		if err == nil {
			err = s.saveChange(ctx, c, l, draft.Writer(c.Stack))
		}
		if err != nil {
			return Drafted{}, err
		}
		s.file.noteSaved(c, l.StateETag)
	}
	return Drafted{States: draft.Bucket, Moved: s.file.Saved, Seen: s.file.Report.Seen}, nil
}

// Outcome is the outcome of Runner.TurnOfDeployment.
type Outcome struct {
	// Header is the deployment's header, which a turn may have written.
	Header runlog.Header
	// Again is set if the command needs another turn.
	Again *step.Step
	// Moved has the ETags of the states that the command has changed, by runstore.StackID.
	Moved    map[string]request.Moved
	Problems diag.Diagnostics
}

// TurnOfDeployment takes a turn of a command for a deployment that has not opened. req is the command's request, and began is when its
// first turn was. Once the command has ended, it releases the locks, and later calls return the same outcome.
func (r Runner) TurnOfDeployment(ctx context.Context, h runlog.Header, req request.Request, kind Kind, began time.Time) (out Outcome, err error) {
	r.Reports = nil
	defer func() {
		if err != nil { // A duplicate invocation may have taken a lock after the command had ended. The deployment's stacks would wait for it.
			err = errors.Join(err, r.unlockIfEnded(ctx, h))
		}
	}()
	s, err := r.resume(ctx, h, runstore.TaskKey(h.RunID))
	if err != nil {
		return out, err
	}
	s.Request = req
	s.creates = kind.Creates
	s.began = began
	if s.file.Result == "" {
		if err := s.conclude(ctx, s.work(ctx, kind)); err != nil {
			return out, err
		}
	}
	if s.file.Result == "" {
		if err := s.unlockOwners(ctx); err != nil {
			return out, err
		}
		return Outcome{Again: new(s.nextTurn())}, s.recordWait(ctx)
	}
	return Outcome{Header: s.header, Moved: s.file.Saved, Problems: s.file.Diagnostics}, r.release(ctx, s.header, s.file.Locks)
}

func (r Runner) unlockIfEnded(ctx context.Context, h runlog.Header) error {
	f, err := readTaskFile(ctx, r.Objects, runstore.TaskKey(h.RunID))
	if err != nil || f.Result == "" || len(f.Changes) > 0 {
		return err
	}
	return r.release(ctx, h, f.Locks)
}

// EndInDeployment ends the command of a deployment that is about to be closed, if it has begun one. It completes a save that has begun.
func (r Runner) EndInDeployment(ctx context.Context, h runlog.Header) error {
	r.Reports = nil
	s, err := r.resume(ctx, h, runstore.TaskKey(h.RunID))
	if err != nil || len(s.file.Locks) == 0 {
		return err
	}
	if s.file.Result == "" {
		if err := s.fail(ctx, diag.Errorf("the run has ended", "no state is partly changed").WithCode("interrupted")); err != nil {
			return err
		}
	}
	return r.release(ctx, h, s.file.Locks)
}

// SavedInDeployment reports whether the command of a deployment has changed any state. Call it after EndInDeployment.
func (r Runner) SavedInDeployment(ctx context.Context, h runlog.Header) (bool, error) {
	f, err := readTaskFile(ctx, r.Objects, runstore.TaskKey(h.RunID))
	return err == nil && len(f.Saved) > 0, err
}

// noteSaved records the ETag that a change has given to a state.
func (f *taskFile) noteSaved(c change, etag string) {
	if f.Saved == nil {
		f.Saved = map[string]request.Moved{}
	}
	f.Saved[runstore.StackID(c.Stack.StackRef)] = request.Moved{Before: c.From, After: etag}
}
