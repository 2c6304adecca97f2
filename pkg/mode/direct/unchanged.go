package direct

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Submit implements plane.Plane. If a deploy's plan has no changes, the deploy's writes are buffered and stored in one batch after the
// deploy ends.
func (p *Plane) Submit(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, sub run.Submission) (string, error) {
	if p.opts.ReadOnly && !onlyPlans(sub) {
		return "", errReadOnly
	}
	p.openConnections(ctx, stacks, sub)
	if !p.expectsNoChanges(ctx, sub) {
		return p.Plane.Submit(ctx, asm, stacks, sub)
	}
	commit := p.writeBehind.Batch()
	p.commit.Store(&commit)
	id, err := p.Plane.Submit(ctx, asm, stacks, sub)
	if err != nil {
		p.commitBatch(ctx)
	}
	return id, err
}

// expectsNoChanges reports whether a deploy is expected to change nothing. That is so if this process has just computed the deploy's plan
// in memory, and the plan is empty. It always returns false for a deploy that continues in a background process (sub.Detach).
func (p *Plane) expectsNoChanges(ctx context.Context, sub run.Submission) bool {
	if sub.Command != runlog.CommandDeploy || sub.Detach || p.transient.Load() != sub.PlanRun {
		return false
	}
	views, err := p.PlanViews(ctx, sub.PlanRun)
	return err == nil && !slices.ContainsFunc(views, func(v plan.StackView) bool { return len(v.Changes) > 0 || v.Undecided != "" })
}

// holdTransient keeps the data of a command that only computes a plan in memory, instead of writing it to the state bucket.
func (p *Plane) holdTransient(runID string) {
	p.transient.Store(runID)
	p.writeBehind.Hold(runID)
}

// commitBatch starts sending buffered writes to the state bucket. Writes are buffered like this only during a deploy that is expected to
// change nothing. After any other deploy, commitBatch does nothing.
func (p *Plane) commitBatch(ctx context.Context) {
	if commit := p.commit.Load(); commit != nil {
		(*commit)(ctx)
		p.commit.CompareAndSwap(commit, nil)
	}
}
