package durable

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// cannotRetry returns why `slipway rollout retry` without --allow-stale would be refused now, or would fail as stale. It returns nil if
// views may advise that command. It changes nothing.
func (e *Engine) cannotRetry(ctx context.Context, id string) (*diag.Diagnostic, error) {
	// With the ID of the failed rollout, the advice of a stale failure names a rollout that exists.
	retry := &spec.Order{ID: id, CreatedAt: e.now(), Retry: &spec.Retry{Of: id}}
	err := e.prepareRetry(ctx, retry)
	if refusal, refused := errors.AsType[diag.Diagnostics](err); refused {
		return &refusal[0], nil
	}
	if err != nil {
		return nil, err
	}

	f := freshness{Engine: e, order: retry, j: &replayLog{}}
	failures, err := parallel.Map(retry.Targets(), func(t spec.Target) (*spec.Failure, error) {
		err := f.checkRetry(ctx, t)
		failure, _ := errors.AsType[*spec.Failure](err)
		return failure, unlessFailure(err)
	})
	first := cmp.Or(failures...)
	if err != nil || first == nil {
		return nil, err
	}

	why := &diag.Diagnostic{Severity: diag.Error, Code: "retry_refused", Summary: "a retry of rollout " + id + " would fail", Detail: first.Message}
	if first.Code() != "stale" {
		why.Next = spec.StartNew // The message of a stale failure has its own advice.
	}
	return why, nil
}

// checkRetry makes the check of the first of a retry's steps that deploys or tests a stack.
func (f freshness) checkRetry(ctx context.Context, t spec.Target) error {
	tests := []string{rollout.StacksSteps + "bake", rollout.StacksSteps + "probe", rollout.StacksSteps + "smoke"}
	for _, s := range f.order.Steps() {
		switch {
		case s.Position[0] < f.order.Start.FirstStep || !s.Covers(t):
		case s.Type == spec.DeployType || s.Type == spec.DestroyType:
			_, err := f.check(ctx, t.Place, nil)
			return err
		case slices.Contains(tests, s.Type) && f.order.DeploysBefore(s.Position, t):
			return f.checkStillAt(ctx, t.Place)
		}
	}
	return nil
}
