package resume

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Command is an approved deploy, destroy or rollback.
type Command struct {
	Plane      plane.Plane
	Assembly   *assembly.Assembly
	Stacks     []*assembly.Stack
	Submission run.Submission
	// Approved is the plan that was shown. It binds the command if the submission has a PlanRun.
	Approved []plan.StackView

	// runID is the latest deployment, and interrupted are the recovered runs of the earlier ones.
	runID       string
	interrupted []runlog.Header
	repeated    bool
}

// Start submits the command, and returns the ID of its run.
func (c *Command) Start(ctx context.Context) (string, error) {
	err := Repeat(ctx, c.Plane, func() error {
		_, err := c.submit(ctx)
		return err
	})
	return c.runID, err
}

// Follow calls follow with a run and its plan. follow returns when the run has ended. If a lapse interrupts it, it is called again with the
// run that continues the command.
func (c *Command) Follow(ctx context.Context, runID string, follow func(runID string, views []plan.StackView) error) error {
	c.runID = runID
	if _, resumes := c.Plane.(*processes); !resumes {
		views := c.Approved
		c.Approved = nil // A large plan need not stay in memory.
		return follow(runID, views)
	}
	lapsed := false
	return Repeat(ctx, c.Plane, func() error {
		views := c.Approved
		if lapsed {
			ended, err := c.conclude(ctx)
			if err == nil && !ended {
				views, err = c.submit(ctx)
			}
			if err != nil {
				return err
			}
		}
		lapsed = true
		return follow(c.runID, views)
	})
}

// submit starts a run. Every attempt but the first makes a plan of its own, which it returns.
func (c *Command) submit(ctx context.Context) (views []plan.StackView, err error) {
	sub := c.Submission
	if c.repeated {
		sub.CreatedBefore = planrisk.CreatedBefore(c.Approved)
		if sub.Options.OnDrift != request.RevertDrift {
			sub.Options.OnDrift = "" // The check has passed, and an interrupted update may look like drift.
		}
		h, err := c.execute(ctx, c.Stacks, run.Submission{
			Command: runlog.CommandPlan, Of: sub.Command, Options: sub.Options, Parameters: sub.Parameters, Caller: sub.Caller, Transient: true,
			CreatedBefore: sub.CreatedBefore,
		})
		if err != nil {
			return nil, err
		}
		if views, err = c.Plane.PlanViews(ctx, h.RunID); err != nil {
			return nil, err
		}
		if err := c.check(views); err != nil {
			return nil, err
		}
		if sub.PlanRun != "" {
			sub.PlanRun = h.RunID
		}
	}
	c.repeated = true
	// A run whose submission has failed has not begun to change anything, and the next plan closes it.
	runID, err := c.Plane.Submit(ctx, c.Assembly, c.Stacks, sub)
	if err == nil {
		c.runID = runID
	}
	return views, err
}

// execute runs a submission to its end, and returns an error unless it has succeeded.
func (c *Command) execute(ctx context.Context, stacks []*assembly.Stack, sub run.Submission) (runlog.Header, error) {
	runID, err := c.Plane.Submit(ctx, c.Assembly, stacks, sub)
	if err != nil {
		return runlog.Header{}, err
	}
	h, err := c.Plane.Wait(ctx, runID)
	switch {
	case err != nil || h.Result == runlog.ResultSucceeded:
		return h, err
	case h.Diagnostics.HasErrors():
		return h, h.Diagnostics
	}
	return h, diag.Diagnostics{{
		Severity: diag.Error, Code: "run_failed", Summary: fmt.Sprintf("the %s has ended as %s", sub.Command, h.Result),
	}}.WithNext("See ", diag.Slipway("diagnose", runID), ".")
}

// conclude recovers the latest deployment. ended is true if that has decided the command's result: it has done all its work, or a stack
// has begun to roll back.
func (c *Command) conclude(ctx context.Context) (ended bool, err error) {
	runs, cancelled, err := c.Plane.Capabilities().Conclude(ctx, c.runID)
	if err != nil {
		return false, err
	}
	if cancelled {
		return false, stopped("", "it was cancelled")
	}
	for _, h := range runs {
		if h.LockLost {
			return false, stopped(h.Stack.Name, "its lock was removed by force")
		}
		if h.Kind != runlog.KindStack {
			ended = ended || h.Result == runlog.ResultSucceeded || h.Result == runlog.ResultPartial
			continue
		}
		ops, err := c.Plane.Log().Ops(ctx, h.RunID)
		if err != nil {
			return false, err
		}
		c.dropRecreated(h, ops)
		ended = ended || (h.Command == runlog.CommandDeploy && h.Phase == plan.PhaseRollback)
	}
	c.interrupted = append(c.interrupted, runs...)
	return ended, nil
}

// dropRecreated keeps the next attempt from recreating a resource a second time.
func (c *Command) dropRecreated(h runlog.Header, ops []runlog.Op) {
	options := &c.Submission.Options
	options.RecreateVia = maps.Clone(options.RecreateVia)
	options.Recreate = slices.Clone(options.Recreate)
	for _, op := range ops {
		creates := op.Action == plan.ActionReplace || op.Action == plan.ActionCreate
		if creates && op.Status == runlog.OpSucceeded {
			address := strings.Join(append(strings.Split(h.Stack.Name, "~")[1:], op.LogicalID), "/")
			delete(options.RecreateVia, address)
			options.Recreate = slices.DeleteFunc(options.Recreate, func(a string) bool { return a == address })
		}
	}
}
