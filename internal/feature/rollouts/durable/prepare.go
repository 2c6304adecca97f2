package durable

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// runDeploys is like runJobs, but for deploys. Before each deploy it runs any preparatory commands that are needed: a drift check, a
// revert of drift, and a refactor. If one of those commands fails, the deploy fails with the same error.
func (t *turn) runDeploys(ctx context.Context, deploys []job) error {
	var next []job
	for _, j := range deploys {
		first, err := t.nextOf(ctx, j)
		if failed, ok := errors.AsType[*spec.Failure](err); ok {
			p := t.progress(j.key)
			p.Done = true
			p.Failure = failed
			continue
		}
		if err != nil {
			return err
		}
		next = append(next, first)
	}
	if err := t.runJobs(ctx, next, len(next)); err != nil {
		return err
	}
	if slices.ContainsFunc(next, func(j job) bool { return j.work.Command != runlog.CommandDeploy }) {
		return t.runDeploys(ctx, deploys)
	}
	return nil
}

// begun returns the stored progress of the job (a deploy, destroy or plan) with the given key, or nil if the job has not begun.
func (t *turn) begun(key string) *jobRecord {
	if i := slices.IndexFunc(t.j.Pending.Jobs, func(j *jobRecord) bool { return j.Key == key }); i >= 0 {
		return t.j.Pending.Jobs[i]
	}
	return nil
}

// nextOf returns the next job for a deploy: the first unfinished preparatory command, such as a drift check, or else the deploy itself.
func (t *turn) nextOf(ctx context.Context, deploy job) (job, error) {
	if t.begun(deploy.key) != nil {
		return deploy, nil
	}
	for _, needed := range []func(context.Context, job) (*job, error){t.driftJob, t.refactorJob} {
		switch task, err := needed(ctx, deploy); {
		case err != nil:
			return job{}, err
		case task != nil:
			return *task, nil
		}
	}
	return deploy, nil
}

// taskJob returns a job for a command that must run before a deploy, such as a drift check or a refactor.
func taskJob(deploy job, command runlog.Command, input any) *job {
	return &job{key: deploy.key + "\n" + string(command), work: deploy.work.Task(command, input), approved: deploy.approved}
}

// refactorJob returns a job that moves resources to their new logical IDs or stacks before a deploy. It returns nil if the deploy needs no
// such moves, or if they are done.
func (t *turn) refactorJob(ctx context.Context, deploy job) (*job, error) {
	if !deploy.work.Returning && len(deploy.work.Moves) == 0 {
		return nil, nil
	}
	r, err := t.restoration(ctx, deploy.work)
	if err != nil {
		return nil, err
	}
	in := tasks.RefactorInput{Only: true, Moves: movesOf(r)}
	deploy.work.Targets = slices.Concat(deploy.work.Targets, r.Givers)
	task := taskJob(deploy, tasks.Refactor, in)
	switch p := t.begun(task.key); {
	case p != nil && p.Failure != nil:
		return nil, p.Failure
	case p != nil && p.Done, p == nil && len(in.Moves) == 0:
		return nil, nil
	}
	return task, nil
}

// driftJob returns the next drift job that must run before a deploy: first a drift check, and then a revert of the drift if the step's
// option onDrift asks for one. It returns nil if no such job is left. The rules are those of `slipway deploy --on-drift`.
func (t *turn) driftJob(ctx context.Context, deploy job) (*job, error) {
	policy := deploy.work.OnDrift
	if policy == "" {
		return nil, nil
	}
	task := taskJob(deploy, tasks.Drift, tasks.DriftInput{SkipAbsent: true})
	p, report, err := t.driftReport(ctx, task.key)
	if p == nil || err != nil {
		return task, err
	}
	if revertible := report.Revertible(); policy == revertDrift && !p.Partial && len(revertible) > 0 && len(revertible) == report.Drifted() {
		task = taskJob(deploy, tasks.DriftRevert, tasks.DriftInput{SkipAbsent: true, Approved: revertible})
		if p, report, err = t.driftReport(ctx, task.key); p == nil || err != nil {
			return task, err
		}
	}
	problem := "it is not known whether there is drift in " + deploy.work.Environment()
	if drifted := driftedResources(report); len(drifted) > 0 {
		problem = "there is drift in " + deploy.work.Environment() + ": " + strings.Join(drifted, ", ")
	} else if !p.Partial {
		return nil, nil
	}
	if policy != warnOfDrift {
		return nil, spec.Failf("drift_found", "%s. `slipway drift STACK` shows it, and can revert or accept it", problem)
	}
	t.warnOnce("%s", problem)
	return nil, nil
}

// driftReport returns the outcome of a job that checks or reverts drift: the job's stored progress, and the drift that the job found. The
// first result is nil until the job is done.
func (t *turn) driftReport(ctx context.Context, key string) (*jobRecord, tasks.DriftReport, error) {
	var report tasks.DriftReport
	p := t.begun(key)
	switch {
	case p == nil || !p.Done:
		return nil, report, nil
	case p.Failure != nil:
		return nil, report, p.Failure
	}
	stored, err := run.TaskReport(ctx, t.Runs, p.Run)
	if err == nil && len(stored.Body) == 0 {
		return nil, report, spec.Failf("run_failed", "run %s has left no drift report", p.Run)
	}
	if err == nil {
		err = format.Unmarshal(stored.Body, &report)
	}
	if err != nil {
		return nil, report, fmt.Errorf("reading the drift report of run %s: %w", p.Run, err)
	}
	return p, report, nil
}

func driftedResources(report tasks.DriftReport) (names []string) {
	for _, stack := range report.Stacks {
		for _, f := range stack.Resources {
			if f.Status == tasks.Modified || f.Status == tasks.Deleted {
				names = append(names, stack.Stack+"/"+f.LogicalID+" was "+f.Status)
			}
		}
	}
	return names
}
