package durable

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
)

// revertedBefore returns a sentence for each environment that this rollout has deployed to, and that has since been reverted. It considers
// only the steps before the given position in the list of steps. It ignores a stack that a later step deploys again.
func (e *Engine) revertedBefore(ctx context.Context, o *spec.Order, position []int) ([]string, error) {
	if o.Legacy {
		return nil, nil
	}
	deployed := slices.DeleteFunc(o.Targets(), func(t spec.Target) bool { return !o.DeploysBefore(position, t) || o.DeploysFrom(position, t) })
	stacks, err := e.observeStacks(ctx, stackRefsOf(deployed))
	if err != nil {
		return nil, err
	}

	byEnvironment := map[string][]versions.Observed{}
	for i, t := range deployed {
		byEnvironment[t.Environment] = append(byEnvironment[t.Environment], stacks[i])
	}

	var found []string
	for _, environment := range slices.Sorted(maps.Keys(byEnvironment)) {
		if versions.HasLeft(byEnvironment[environment], o.Version()) {
			found = append(found, environment+" has been reverted from this version since it was deployed there.")
		}
	}
	return found, nil
}

// revertedBeforeApproval returns a sentence for each environment that this rollout deployed to before an approval request, and that has
// since been reverted.
func (e *Engine) revertedBeforeApproval(ctx context.Context, o *spec.Order, request rollout.Data) ([]string, error) {
	if request.Reply == eventlog.RevertReply {
		return nil, nil
	}
	return e.revertedBefore(ctx, o, request.Position)
}

// checkConfirmed returns a *spec.Failure if an environment that this rollout deployed to earlier has since been reverted, unless the
// approver acknowledged that by approving with --allow-stale.
func (t *turn) checkConfirmed(ctx context.Context, request rollout.Data, d *spec.Decision) error {
	if d.Result != spec.Approve || d.AllowStale {
		return nil
	}
	reverted, err := t.revertedBeforeApproval(ctx, t.order, request)
	if err != nil || len(reverted) == 0 {
		return err
	}
	return spec.Failf("stale", "the rollout is stale: %s Start a new rollout, or retry this one and approve the retry, both with --allow-stale.",
		strings.Join(reverted, " "))
}
