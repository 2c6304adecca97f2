package sim

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A plan may turn the automatic rollback off, and other invariants then expect none. These two check that decision.
const (
	rollbackStaysOn = "a plan turns the rollback off only if it changes an unfinished or failing resource"
	rollbackGoesOff = "a deploy that changes a hanging workload of an earlier deploy has no rollback"
)

// storedPlan has the fields of a run's plan.json that the invariants read.
type storedPlan struct {
	Plan       plan.Plan
	NoRollback bool
}

func (in *incident) planOf(runID string) (p storedPlan) {
	if stored, err := in.objects.Get(context.Background(), "slipway/runs/"+runID+"/plan.json"); err == nil {
		_ = json.Unmarshal(stored.Body, &p) // The engine has encoded it.
	}
	return p
}

// rollsBack reports whether a failure of a deploy's run leads to a rollback.
func (in *incident) rollsBack(runID string) bool {
	return !in.requestOf(runID).Options.NoRollback && !in.planOf(runID).NoRollback
}

// checkPlan checks the plan that a run has just stored. The run has the lock, and has changed nothing yet.
func (in *incident) checkPlan(runID string) {
	p := in.planOf(runID)
	if !p.NoRollback {
		return
	}

	h := must(in.log.Header(context.Background(), runID))
	changesTroubled := slices.ContainsFunc(p.Plan.Operations, func(op plan.Operation) bool {
		return op.Phase == plan.PhaseForward && in.isTroubled(h, h.Stack.Name, op.LogicalID)
	})
	if !changesTroubled && !in.hasOverlapped(h) {
		in.violate(rollbackStaysOn, "run %s of %s has no rollback, but all that it changes is finished", runID, h.Stack.Name)
	}
}

// isTroubled reports whether a resource was unfinished or failing when a run began, or is a nested stack with such a resource.
func (in *incident) isTroubled(h runlog.Header, stack, logicalID string) bool {
	if in.hasUnfinishedOld(stack, logicalID) {
		return true
	}

	entry := in.entries(stack)[logicalID]
	if entry == nil {
		return false
	}

	if entry.ResourceType == nestedStack {
		inner := state.NestedStackName(stack, logicalID)
		for id := range in.entries(inner) {
			if in.isTroubled(h, inner, id) {
				return true
			}
		}
		return false
	}

	// The cloud knows only the health of workloads. After a fault, the engine may also have missed the end of an operation.
	t := in.clouds[home].get(entry.ResourceType, entry.PhysicalID)
	cloudKnows := t != nil && t.health.writtenBy != "" && in.story != nil
	if unfinished.Of(entry) != nil && !cloudKnows {
		return true
	}
	return t != nil && (t.health.unfinished || t.health.crashing || t.health.repairedAt.After(h.CreatedAt.Add(-maxSkew)))
}

// hasUnfinishedOld reports whether a logical ID has an unfinished resource on the cleanup list, which a deploy may use again.
func (in *incident) hasUnfinishedOld(stack, logicalID string) bool {
	sidecar, _, err := in.states.LoadSidecar(context.Background(), stack, region)
	return err == nil && slices.ContainsFunc(sidecar.Cleanup, func(old state.OldHalf) bool {
		return old.LogicalID == logicalID && unfinished.Of(old.Resource) != nil
	})
}

// hasOverlapped reports whether another deployment has worked on a run's stack since its own deployment began. A deployment plans its nested
// stacks without the lock, so it may have seen a resource unfinished that the other one has finished.
func (in *incident) hasOverlapped(h runlog.Header) bool {
	began := must(in.log.Header(context.Background(), h.Root)).CreatedAt
	return slices.ContainsFunc(must(in.log.ListRuns(context.Background(), runlog.Filter{})), func(other runlog.Header) bool {
		isRival := other.Root != h.Root && strings.HasPrefix(other.Stack.Name, state.NestedStackName(h.Stack.Name, ""))
		return isRival && (other.Status != runlog.StatusClosed || other.FinishedAt.After(began.Add(-2*maxSkew)))
	})
}

// checkRollbackIsOff checks an update before it is sent. A rollback would send the version that hangs again.
func (in *incident) checkRollbackIsOff(ctx context.Context, req provider.Request) {
	runID := acting.Of(ctx).RunID
	t := in.clouds[home].get(req.Type, req.PhysicalID)
	if t == nil || req.Undoing || ctx.Err() != nil || !t.health.hangs(in.s.time()) {
		return
	}

	isEarlier := t.health.writtenBy != in.requestOf(runID).Root
	if isEarlier && textOf(req.Type, req.Properties) != t.health.text && in.rollsBack(runID) {
		in.violate(rollbackGoesOff, "run %s changes %s of %s, and would roll back to %q", runID, t.id, t.owner, t.health.text)
	}
}
