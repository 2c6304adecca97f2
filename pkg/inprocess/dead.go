package inprocess

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/asl"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// SettleDead recovers the runs whose process has died, so that their results can be inspected. Submit does this automatically.
func (p *Plane) SettleDead(ctx context.Context) error { return p.recoverDeadRuns(ctx) }

// recoverDeadRuns recovers the runs whose process has died. A control plane finds such runs through Step Functions' failure events and a
// periodic sweep. Without a control plane, the next Slipway command has to find them.
//
// A run's state machine execution is marked as ended only after the run is recovered. If this process dies too, another process can
// therefore finish the recovery.
func (p *Plane) recoverDeadRuns(ctx context.Context) error {
	began := p.Clock.Now()
	var dead []runlog.Header
	var looking errgroup.Group
	looking.Go(func() (err error) {
		dead, err = p.Engine.Dead(ctx)
		return err
	})
	running, err := p.executor.Store.List(ctx, asl.Query{Status: asl.StatusRunning})
	searchErr := looking.Wait()
	if err != nil {
		return fmt.Errorf("looking for runs whose process is gone: %w", err)
	}
	for _, x := range running {
		if p.Holder.Alive(ctx, x.Holder) {
			continue
		}
		dead = nil
		searchErr = errStaleSearch
		var of struct {
			RunID string `json:"runId"`
		}
		if err := json.Unmarshal(x.Input, &of); err != nil {
			return fmt.Errorf("reading the input of execution %s: %w", x.ARN, err)
		}
		// A rollout (a deploy to several environments in steps) needs no recovery here, because it is resumed later.
		if x.Machine != rolloutMachine {
			if p.postponed(ctx, of.RunID) {
				continue
			}
			if err := p.recoverRun(ctx, of.RunID); err != nil {
				return err
			}
		}
		if _, err := p.executor.Stop(ctx, x.ARN, "Slipway.ProcessEnded", "The process that ran this execution has ended."); err != nil {
			return fmt.Errorf("ending execution %s: %w", x.ARN, err)
		}
	}
	if errors.Is(searchErr, errStaleSearch) {
		dead, searchErr = p.Engine.Dead(ctx)
	}
	// The remaining dead runs have no state machine execution, because their process died after it submitted them but before it started
	// them.
	for _, h := range dead {
		if p.postponed(ctx, h.RunID) {
			continue
		}
		if err := p.recoverRun(ctx, h.RunID); err != nil {
			return err
		}
	}
	if searchErr == nil {
		p.lastSearch.Store(began.UnixNano())
	}
	return searchErr
}

// postponed reports whether the recovery of a run must be left to another process, which has credentials for the run's accounts.
func (p *Plane) postponed(ctx context.Context, runID string) bool {
	err := p.recoverable(ctx, runID)
	if err != nil {
		p.logger().WarnContext(ctx, "an interrupted run is left to another process", "run", runID, "error", err)
	}
	return err != nil
}

// recoverable returns an error if this process lacks the credentials to recover a run. That happens if the run accessed another account
// through an AWS profile, and this process has no credentials for that account. Recovery has to ask AWS for the outcome of the run's
// operations, or it would lose track of the resources that they created.
func (p *Plane) recoverable(ctx context.Context, runID string) error {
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

// lastSearchTime returns when this process last searched for runs whose process had died. After that search, every run either had a live
// process or had been recovered.
func (p *Plane) lastSearchTime() time.Time { return time.Unix(0, p.lastSearch.Load()) }

// errStaleSearch means that a list of runs whose process has died is out of date, because some runs have been recovered since. The search
// must be repeated.
var errStaleSearch = errors.New("runs were recovered meanwhile")

// recoverRun recovers a run whose process has died. It starts the recovery state machine for the run, and waits until that has finished.
func (p *Plane) recoverRun(ctx context.Context, runID string) error {
	if notice := p.notice.Load(); notice != nil {
		(*notice)("Recovering run " + runID + ", whose process has ended. This waits for the operations that it has started.")
	}
	x, err := p.executor.Start(ctx, recoveryMachine, "", []byte(`{"runId":"`+runID+`"}`))
	if err != nil {
		return fmt.Errorf("recovering run %s: %w", runID, p.abandonCause(err))
	}
	if x, err = p.executor.Wait(ctx, x.ARN); err != nil {
		return fmt.Errorf("recovering run %s: %w", runID, p.abandonCause(err))
	}
	if x.Status != asl.StatusSucceeded {
		return fmt.Errorf("recovering run %s: %s: %s", runID, x.Error, x.Cause)
	}
	return nil
}
