package planner

import (
	"cmp"

	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

// markSkippedSnapshots sets diff.Change.SkipsSnapshot. The scheduler decides the same in finalSnapshot.
func (c *planning) markSkippedSnapshots() {
	p := c.plan
	for i, change := range p.View.Changes {
		deletes := change.Action == diff.ActionDelete || change.Action == diff.ActionReplace || change.MayReplace
		if !deletes || (change.DeletionPolicy != PolicySnapshot && change.UpdateReplacePolicy != PolicySnapshot) {
			continue
		}

		key := stackgroup.Key(cmp.Or(change.OldType, change.Type), p.physicalID(change))
		p.View.Changes[i].SkipsSnapshot = c.req.Options.SkipFinalSnapshot || c.working.Group.Disposable(key)
	}
}
