package sim

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// removeGivenUp deletes by hand the resources whose creates were given up after a forced unlock, before their IDs were known. Users can
// only do that if the run has warned of that very resource. Any other resource that the state lacks stays, and violates an invariant.
func (w *world) removeGivenUp() {
	if len(w.unlocked) == 0 {
		return
	}

	ctx := context.Background()
	for _, h := range must(w.log.ListRuns(ctx, runlog.Filter{})) {
		env := environmentOf(h.Stack)
		if !h.LockLost || !w.wasUnlocked(h) {
			continue
		}

		for _, op := range must(w.log.Ops(ctx, h.RunID)) {
			warned := slices.ContainsFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return d.Code == "outcome_unknown" && d.LogicalID == op.LogicalID })
			if warned && op.Code == codes.NotRepeated {
				w.clouds[env].removeUnidentified(op.Token)
			}
		}
	}
}

// removeUnidentified deletes the resource that a request to Cloud Control has created. The other providers return their IDs at once.
func (c *cloud) removeUnidentified(token string) {
	for _, key := range slices.Sorted(maps.Keys(c.live)) {
		if t := c.live[key]; t.token == token && c.tokens["cc "+token] != nil {
			c.w.s.note("somebody", "delete", key)
			c.w.recordSituation("a create is given up without its ID")
			c.removeLocked(t)
		}
	}
}
