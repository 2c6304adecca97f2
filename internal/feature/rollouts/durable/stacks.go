package durable

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/builtin"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/eventlog"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// work executes a deploy, destroy or verify call, each of which is a run on one stack.
func (t *turn) work(ctx context.Context, c builtin.Call) (any, error) {
	h, err := t.runOf(ctx, c)
	if err != nil {
		return nil, err
	}
	// Cancel writes the stop signal and then looks for the run. This code creates the run and then looks for the signal, so at least one
	// of the two cancels the run.
	stop, err := t.Stopped(ctx, t.order.ID)
	if stop != nil {
		err = t.cancelRun(ctx, h.RunID, "rollout "+t.order.ID)
	}
	switch {
	case err != nil:
		return nil, err
	case h.Status == runlog.StatusNew:
		execution, err := t.Runs.ExecutionOf(ctx, h)
		if err != nil {
			return nil, err
		}
		return nil, &step{Kind: kindRun, RunID: h.RunID, Execution: execution}
	case h.Status != runlog.StatusClosed:
		return nil, pause(kindWait, pollInterval) // the run is being recovered
	case h.Result != runlog.ResultSucceeded && stop != nil:
		return nil, stop
	case h.Result == runlog.ResultFailed:
		return nil, spec.Failf("run_failed", "%s; `slipway runs show %s` shows the details", cause(h), h.RunID)
	case h.Result == runlog.ResultPartial:
		t.j.Partial = true
		t.warn("run %s is incomplete: %s", h.RunID, cause(h))
	case c.Function == builtin.Verify:
		err = t.unchanged(ctx, h.RunID)
	}
	return map[string]any{"run": h.RunID}, err
}

// runOf returns the run of the pending call, and submits it if necessary. A run that was interrupted together with an earlier execution
// is replaced by a new run, which continues from the saved state.
func (t *turn) runOf(ctx context.Context, c builtin.Call) (runlog.Header, error) {
	p := t.j.Pending
	if p.Run != "" {
		h, err := t.Runs.Log.Header(ctx, p.Run)
		absent := errors.Is(err, runlog.ErrNotFound)
		recovered := h.Status == runlog.StatusClosed && h.Result == runlog.ResultFailed && h.Epoch > 0
		if (absent || recovered) && p.Execution != t.runner.Execution {
			p.Run = ""
			return h, &step{Kind: kindAgain}
		}
		if !absent {
			return h, err
		}
	}
	need, err := t.allowed(ctx, c)
	if err != nil {
		return runlog.Header{}, err
	}
	if p.Run == "" {
		p.Run, p.Execution = state.DeploymentRunID(t.now(), uint32(t.random())), t.runner.Execution
		t.emit(eventlog.Event{Type: eventlog.RunStarted, Run: p.Run, Data: rollout.Data{Environment: need.Work.Environment, Service: need.Work.Service}})
		if err := t.j.Save(ctx); err != nil {
			return runlog.Header{}, err
		}
	}
	return t.submit(ctx, *need.Work, p.Run)
}

func (t *turn) submit(ctx context.Context, w builtin.Work, runID string) (runlog.Header, error) {
	secrets, err := t.secrets(ctx)
	if err != nil {
		return runlog.Header{}, err
	}
	w.Parameters = secrets.Parameters[w.Environment]
	req, err := t.Site.Request(ctx, t.order, w, runID)
	if err != nil {
		return runlog.Header{}, asFailure("run_failed", err)
	}
	if len(req.Stacks) != 1 || req.Stacks[0].StackRef != w.Place {
		return runlog.Header{}, spec.Failf("stack_not_found", "the assembly does not have the stack %s as the rollout describes it", w.Place.Name)
	}
	if w.Command == runlog.CommandDeploy {
		if err := t.checkDependencies(ctx, w.Target, req.Stacks[0].DependsOn); err != nil {
			return runlog.Header{}, err
		}
	}
	if req.Audit != nil {
		req.Audit.Rollout = t.order.ID
	}
	return t.Runs.Submit(ctx, req)
}

// checkDependencies rejects a stack if one of its dependencies belongs only to other environments and is not deployed in this one. ids
// are the IDs of the stack's dependencies.
func (t *turn) checkDependencies(ctx context.Context, target spec.Target, ids []string) error {
	for _, other := range t.order.Targets() {
		here := runlog.StackRef{Name: other.Place.Name, Account: cmp.Or(other.Stack.Account, target.Place.Account), Region: target.Place.Region}
		if !slices.Contains(ids, other.Stack.ID) || other.Stack.Region != "" || other.Place == here {
			continue
		}
		files, err := stackstate.New(t.Runs.States, t.Runs.Log).Find(ctx, here)
		if err != nil {
			return err
		}
		switch etag, err := files.ETag(ctx); {
		case err != nil:
			return err
		case etag == "":
			return spec.Failf("stack_not_found", "%s depends on the stack %s, which is not deployed in %s: add it to the services there",
				target.Service, other.Stack.Path, target.Environment)
		}
	}
	return nil
}

// cause describes why a run did not succeed.
func cause(h runlog.Header) string {
	if f := h.Failure; f != nil {
		d := diag.Diagnostic{Summary: f.Summary, Detail: f.Detail}
		if !slices.Contains(strings.Fields(f.Summary), f.LogicalID) {
			d.LogicalID = f.LogicalID
		}
		return d.Error()
	}
	return "the run has ended as " + string(h.Result)
}

// unchanged returns a failure if the plan of the run has changes.
func (t *turn) unchanged(ctx context.Context, runID string) error {
	views, err := t.Runs.PlanViews(ctx, runID)
	var differences []string
	for _, v := range views {
		if v.Undecided != "" {
			differences = append(differences, v.Undecided)
		}
		for _, c := range v.Changes {
			if c.Action != diff.ActionNone {
				differences = append(differences, string(c.Action)+" "+c.LogicalID)
			}
		}
		for _, o := range v.Outputs {
			if o.Kind != "modify" || !o.Unknown {
				differences = append(differences, o.Kind+" output "+o.Name)
			}
		}
	}
	if len(differences) > 0 {
		return spec.Failf("stack_differs", "the stack %s is not deployed as the assembly has it: %s", views[0].Stack, strings.Join(differences, ", "))
	}
	return err
}
