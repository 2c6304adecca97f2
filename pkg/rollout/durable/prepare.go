package durable

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// runDeploys is like runJobs, but for deploys. Before each deploy it runs a refactor if one is needed. If that fails, the deploy fails
// with the same error.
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

// nextOf returns the next job for a deploy: its refactor if that is unfinished, or else the deploy itself. A rollout that release 0.6.0 has
// begun may also have jobs that check or revert drift. They are ignored, because the deploy does that itself.
func (t *turn) nextOf(ctx context.Context, deploy job) (job, error) {
	if t.begun(deploy.key) != nil {
		return deploy, nil
	}
	task, err := t.refactorJob(ctx, deploy)
	return *cmp.Or(task, &deploy), err
}

func refactorKey(deploy job) string { return deploy.key + "\n" + string(tasks.Refactor) }

// refactorJob returns a job that moves resources to their new logical IDs or stacks before a deploy. It returns nil if the deploy needs no
// such job, or if that is done.
func (t *turn) refactorJob(ctx context.Context, deploy job) (*job, error) {
	moves, err := t.pendingMoves(ctx, deploy.work)
	if err != nil {
		return nil, err
	}
	in := tasks.RefactorInput{Only: true, Moves: moves}
	task := &job{key: refactorKey(deploy), work: deploy.work.Refactor(in), approved: deploy.approved}
	switch p := t.begun(task.key); {
	case p != nil && p.Failure != nil:
		return nil, p.Failure
	case p != nil && p.Done, p == nil && len(in.Moves) == 0:
		return nil, nil
	case deploy.work.Returning && p.Run == "": // Release 0.12.0 has begun the job. The deploy moves the resources itself.
		return nil, nil
	}
	return task, nil
}
