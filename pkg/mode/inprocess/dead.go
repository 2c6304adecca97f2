package inprocess

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/resume"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// recoverStacks implements plane.Capabilities.Recover. The caller is about to change the stacks, so their runs end their waits.
func (p *Plane) recoverStacks(ctx context.Context, stacks func(addrs.StackRef) bool) error {
	return p.recoverDeadRuns(ctx, func(h runlog.Header) bool { return h.Kind == runlog.KindStack && stacks(outermost(h.Stack)) }, true)
}

func outermost(stack addrs.StackRef) addrs.StackRef {
	stack.Name = state.OutermostStack(stack.Name)
	return stack
}

// clearTheWay recovers the interrupted runs of a command's stacks. Recovery changes resources, so a command that only reads reports them
// instead. A failed search is only logged, because a run that needs a dead run's lock recovers that run too.
func (p *Plane) clearTheWay(ctx context.Context, stacks func(addrs.StackRef) bool, readOnly bool) error {
	var err error
	if readOnly {
		err = p.reportDeadRuns(ctx, stacks)
	} else {
		err = p.recoverStacks(ctx, stacks)
	}
	if unrecovered, ok := errors.AsType[diag.Diagnostics](err); ok {
		return unrecovered
	}
	if err != nil {
		p.logger().WarnContext(ctx, "the runs of ended processes could not be checked", "error", err)
	}
	return nil
}

func (p *Plane) reportDeadRuns(ctx context.Context, stacks func(addrs.StackRef) bool) error {
	dead, err := p.Engine.Dead(ctx)
	for _, h := range dead {
		if h.Kind == runlog.KindStack && stacks(h.Stack) {
			p.notify(resume.InterruptedNotice(h))
		}
	}
	return err
}

// deadRun is a run whose process has died.
type deadRun struct {
	// id is empty for a rollout, which needs no recovery because it is resumed later.
	id string
	// execution is empty if the process died before it started one for the run.
	execution string
}

// findDeadRuns lists the runs whose process has died. A control plane finds such runs through Step Functions' failure events and a
// periodic sweep. A run that can't be checked is left out.
func (p *Plane) findDeadRuns(ctx context.Context) ([]deadRun, error) {
	var open []runlog.Header
	var looking errgroup.Group
	looking.Go(func() (err error) {
		open, err = p.Engine.Dead(ctx)
		return err
	})
	running, err := p.executor.Store.List(ctx, asl.Query{Status: asl.StatusRunning})
	if err := looking.Wait(); err != nil {
		p.logger().WarnContext(ctx, "some open runs could not be checked", "error", err)
	}
	if err != nil {
		return nil, fmt.Errorf("looking for runs whose process is gone: %w", err)
	}
	var dead []deadRun
	for _, x := range running {
		var of struct {
			RunID string `json:"runId"`
		}
		if !p.Holder.Alive(ctx, x.Holder) && (x.Machine == rolloutMachine || json.Unmarshal(x.Input, &of) == nil) {
			dead = append(dead, deadRun{id: of.RunID, execution: x.ARN})
		}
	}
	for _, h := range open {
		if !slices.ContainsFunc(dead, func(d deadRun) bool { return d.id == h.RunID }) {
			dead = append(dead, deadRun{id: h.RunID})
		}
	}
	return dead, nil
}

// recoverDeadRuns recovers the dead runs that the caller wants, and returns the first failure among them. It also closes the dead runs
// whose recovery changes no other resource. A failure does not keep it from recovering the other runs. If stop is true, the
// wanted runs hand their waits to the next run.
//
// An execution is marked as ended only after its run is recovered. If this process dies too, another one can therefore finish the recovery.
func (p *Plane) recoverDeadRuns(ctx context.Context, wants func(runlog.Header) bool, stop bool) error {
	began := p.Clock.Now()
	dead, failure := p.findDeadRuns(ctx)
	for _, d := range dead {
		if d.id != "" {
			wanted, confined := p.reach(ctx, d.id, wants)
			if !confined || p.postponed(ctx, d.id) {
				continue
			}
			if stop && wanted {
				p.stopWaits(ctx, d.id)
			}
			if err := p.recoverOnce(ctx, d.id); err != nil {
				p.logger().WarnContext(ctx, "an interrupted run could not be recovered", "run", d.id, "error", err)
				if wanted && failure == nil {
					failure = err
				}
				continue
			}
		}
		if d.execution == "" {
			continue
		}
		if _, err := p.executor.Stop(ctx, d.execution, "Slipway.ProcessEnded", "The process that ran this execution has ended."); err != nil && failure == nil {
			failure = fmt.Errorf("ending execution %s: %w", d.execution, err)
		}
	}
	if failure == nil {
		p.lastSearch.Store(began.UnixNano())
	}
	return failure
}

// stopWaits ends the waits of the runs that the recovery of a run includes. If that fails, the recovery waits until somebody cancels it.
func (p *Plane) stopWaits(ctx context.Context, runID string) {
	runs, err := p.included(ctx, runID)
	for _, h := range runs {
		err = errors.Join(err, run.StopWaiting(ctx, p.Engine, h))
	}
	if err != nil {
		p.logger().WarnContext(ctx, "an interrupted run could not be stopped", "run", runID, "error", err)
	}
}

// reach looks at the runs that the recovery of a run includes. wanted is true if the caller wants one of them. confined is true if none of
// the others has begun to change a stack. A run that can't be read is left alone.
func (p *Plane) reach(ctx context.Context, runID string, wants func(runlog.Header) bool) (wanted, confined bool) {
	runs, err := p.included(ctx, runID)
	if err != nil {
		return false, errors.Is(err, runlog.ErrNotFound)
	}
	return slices.ContainsFunc(runs, wants), !slices.ContainsFunc(runs, func(h runlog.Header) bool { return hasBegun(h) && !wants(h) })
}

// included returns the runs that the recovery of a run includes.
func (p *Plane) included(ctx context.Context, runID string) ([]runlog.Header, error) {
	h, err := p.Log().Header(ctx, runID)
	if err == nil && h.Kind != runlog.KindStack {
		return p.Log().ListRuns(ctx, runlog.Filter{Root: runID, Open: true})
	}
	return []runlog.Header{h}, err
}

// hasBegun reports whether a run may have changed a stack without saving the result.
func hasBegun(h runlog.Header) bool {
	return h.Kind == runlog.KindStack && h.Status != runlog.StatusNew && h.Result == ""
}

// postponed reports whether the recovery of a run must be left to another process.
func (p *Plane) postponed(ctx context.Context, runID string) bool {
	err := p.recoverable(ctx, runID)
	if err != nil {
		p.logger().WarnContext(ctx, "an interrupted run is left to another process", "run", runID, "error", err)
	}
	return err != nil
}

// recoverable returns an error if this process can't recover a run now.
func (p *Plane) recoverable(ctx context.Context, runID string) error {
	if err := p.checkCredentials(ctx, runID); err != nil {
		return err
	}
	return p.checkLocks(ctx, runID)
}

// checkLocks returns an error if the recovery of a run has to wait for a lock that it has lost. No command waits for that.
func (p *Plane) checkLocks(ctx context.Context, runID string) error {
	runs, _ := p.included(ctx, runID) // The recovery itself reports a run that can't be read.
	for _, h := range runs {
		if !hasBegun(h) {
			continue
		}
		held, err := stackstate.New(p.States(), p.Log()).Of(h.State()).ReadLock(ctx)
		if err == nil && held.Owner != h.Owner && !p.hasEnded(ctx, held) {
			return diag.Diagnostics{{
				Severity: diag.Error, Code: "recovery_blocked", Stack: h.Stack.Name, Summary: "run " + runID + " was interrupted, and can't be recovered yet",
				Detail: "it has lost its lock, which is held by " + held.Who(), Next: "Run the command again when the stack is unlocked.",
			}}
		}
	}
	return nil
}

// hasEnded reports whether the holder of a lock is known to be a run without a process.
func (p *Plane) hasEnded(ctx context.Context, held state.StandingLock) bool {
	runID, ours := layout.RunOfOwner(held.Owner)
	if !ours {
		return false
	}
	h, err := p.Log().Header(ctx, runID)
	if err != nil {
		return false
	}
	running, err := p.Running(ctx, h.Execution)
	return err == nil && (!running || h.LockLost)
}

// checkCredentials returns an error if this process lacks the credentials to recover a run. That happens if the run accessed another account
// through an AWS profile, and this process has no credentials for that account. Recovery has to ask AWS for the outcome of the run's
// operations, or it would lose track of the resources that they created.
func (p *Plane) checkCredentials(ctx context.Context, runID string) error {
	if p.Engine.Roles == nil {
		return nil
	}
	req, err := p.Engine.Request(ctx, runID)
	changes := slices.Contains([]runlog.Command{runlog.CommandDeploy, runlog.CommandDestroy, runlog.CommandRollback}, req.Command)
	if err != nil || !changes {
		return nil //nolint:nilerr // if the run's request is unreadable, the recovery itself reports the error
	}
	for _, s := range req.Stacks {
		if s.Role != nil || s.Account == p.Account {
			continue
		}
		problem, err := p.Engine.Roles.Check(s.Acting(ctx, runID), s.Account)
		if err != nil {
			return fmt.Errorf("checking the credentials for account %s: %w", s.Account, err)
		}
		if problem != nil {
			problem.Stack, problem.Summary = s.Name, "run "+runID+" was interrupted, and can't be recovered here: "+problem.Summary
			return diag.Diagnostics{*problem}
		}
	}
	return nil
}

// lastSearchTime returns when this process last searched for runs whose process had died.
func (p *Plane) lastSearchTime() time.Time { return time.Unix(0, p.lastSearch.Load()) }

// recovery is a call of recoverRun. err is set when done is closed.
type recovery struct {
	done chan struct{}
	err  error
}

// recoverOnce is recoverRun, unless this process is already recovering the run, as it is if a command submits several runs at once. It then
// waits for that recovery, and tries again only if that one fails.
func (p *Plane) recoverOnce(ctx context.Context, runID string) error {
	own := &recovery{done: make(chan struct{})}
	for {
		stored, running := p.recoveries.LoadOrStore(runID, own)
		if !running {
			break
		}

		other := stored.(*recovery)
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-other.done:
		}
		if other.err == nil {
			return nil
		}
	}

	own.err = p.recoverRun(ctx, runID)
	p.recoveries.Delete(runID)
	close(own.done)
	return own.err
}

// recoverRun recovers a run whose process has died. It says nothing of a closed run, whose process may simply have exited before the end of
// its execution was stored.
func (p *Plane) recoverRun(ctx context.Context, runID string) error {
	if h, err := p.Log().Header(ctx, runID); err != nil || h.Status != runlog.StatusClosed {
		why := "whose process has ended"
		if h.LockLost {
			why = "whose lock was removed by force"
		}
		p.notify("Recovering run " + runID + ", " + why + ".")
		defer p.reportRecovery(ctx, runID)()
	}
	return p.executeRecovery(ctx, runID)
}

// executeRecovery starts the recovery state machine for a run, and waits until that has finished.
func (p *Plane) executeRecovery(ctx context.Context, runID string) error {
	x, err := p.executor.Start(ctx, recoveryMachine, "", []byte(`{"runId":"`+runID+`"}`))
	if err != nil {
		return fmt.Errorf("recovering run %s: %w", runID, p.abandonCause(err))
	}
	if x, err = p.executor.Wait(ctx, x.ARN); err != nil {
		return fmt.Errorf("recovering run %s: %w", runID, p.abandonCause(err))
	}
	if x.Status == asl.StatusSucceeded {
		return nil
	}
	var cause struct{ ErrorMessage string }
	_ = json.Unmarshal([]byte(x.Cause), &cause) // Only the cause of a function's error is JSON.
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "recovery_failed", Summary: "run " + runID + " was interrupted, and can't be recovered",
		Detail: cmp.Or(cause.ErrorMessage, x.Cause, x.Error),
		Next:   "Correct this and run the command again.",
	}
	if x.Error == run.ErrorUnreadable {
		d = d.WithNext("Give the run up with ", diag.Slipway("cancel", runID), ", which names the resources whose outcome stays unknown.")
	}
	return diag.Diagnostics{d}
}

func (p *Plane) notify(message ...any) {
	if notice := p.notice.Load(); notice != nil {
		(*notice)(diag.Say(message...))
	}
}
