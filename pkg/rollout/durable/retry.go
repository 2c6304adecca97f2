package durable

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// cannotRetry returns why `slipway rollout retry` without --allow-stale would be refused now, or would fail as stale. It returns nil if
// views may advise that command. It changes nothing.
func (e *Engine) cannotRetry(ctx context.Context, id string) (*diag.Diagnostic, error) {
	// With the ID of the failed rollout, the advice of a stale failure names a rollout that exists.
	retry := &spec.Order{ID: id, CreatedAt: e.now(), Retry: &spec.Retry{Of: id}}
	err := e.prepareRetry(ctx, retry)
	refusal, refused := errors.AsType[diag.Diagnostics](err)
	if err != nil && !refused {
		return nil, err
	}

	// The other reasons advise --allow-stale, which does not help a step that would test another version.
	f := freshness{Engine: e, order: retry, j: &replayLog{}, beforeRetry: true}
	why, err := f.firstFailure(firstTested, func(stack addrs.StackRef) error { return f.checkStillAt(ctx, stack) })
	switch {
	case why != nil || err != nil:
		return why, err
	case refused:
		return &refusal[0], nil
	}

	return f.firstFailure(firstChanged, func(stack addrs.StackRef) error {
		_, err := f.check(ctx, stack, nil)
		return err
	})
}

// firstFailure checks the stacks of a retry that have the given first use, and describes the first *spec.Failure.
func (f freshness) firstFailure(use firstUse, check func(addrs.StackRef) error) (*diag.Diagnostic, error) {
	targets := slices.DeleteFunc(f.order.Targets(), func(t spec.Target) bool { return firstUseOf(f.order, t) != use })
	failures, err := parallel.Map(targets, func(t spec.Target) (*spec.Failure, error) {
		err := check(t.Place)
		failure, _ := errors.AsType[*spec.Failure](err)
		return failure, unlessFailure(err)
	})
	first := cmp.Or(failures...)
	if err != nil || first == nil {
		return nil, err
	}

	why := &diag.Diagnostic{Severity: diag.Error, Code: "retry_refused", Summary: "a retry of rollout " + f.order.ID + " would fail", Detail: first.Message}
	why.Advised = first.Advised
	if first.Code() != "stale" {
		why.Next = spec.StartNew // The message of a stale failure has its own advice.
	}
	return why, nil
}

// firstUse is what a retry first does with a stack.
type firstUse int

const (
	notUsed firstUse = iota
	firstChanged
	// firstTested means that a step tests the version that the failed rollout has deployed.
	firstTested
)

func firstUseOf(retry *spec.Order, t spec.Target) firstUse {
	tests := []string{rollout.StacksSteps + "bake", rollout.StacksSteps + "probe", rollout.StacksSteps + "smoke"}
	for _, s := range retry.Steps() {
		switch {
		case s.Position[0] < retry.Start.FirstStep || !s.Covers(t):
		case s.Type == spec.DeployType || s.Type == spec.DestroyType:
			return firstChanged
		case slices.Contains(tests, s.Type) && retry.DeploysBefore(s.Position, t):
			return firstTested
		}
	}
	return notUsed
}
