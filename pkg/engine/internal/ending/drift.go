package ending

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state/driftrecord"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// startDrift begins to bring the stack's record of drift up to date, beside the run's last writes. A failure is only a warning, because it
// leaves too many findings, and never too few.
func (c *closing) startDrift(ctx context.Context) error {
	h := c.header
	w := driftrecord.Writes{
		Stack: h.Stack, Entries: maps.Clone(c.ws.Record.Resources), Cleanup: slices.Clone(c.ws.Cleanup),
		Written: map[string]bool{}, Created: map[string]bool{},
	}
	for _, op := range c.ops {
		creates := op.Action == plan.ActionCreate || op.Action == plan.ActionReplace
		w.Written[op.LogicalID] = w.Written[op.LogicalID] || op.Status != runlog.OpSkipped
		w.Created[op.LogicalID] = w.Created[op.LogicalID] || (creates && op.Status == runlog.OpSucceeded && !c.rollsBack())
	}

	known := driftrecord.Store{States: c.States}
	switch {
	case h.Command == runlog.CommandDestroy && !h.IsNested() && !c.ws.HasResources():
		c.updateDrift(ctx, func(ctx context.Context) error { return known.Forget(ctx, w.Stack) })
	case len(c.ops) > 0 && !c.file.Initial:
		c.updateDrift(ctx, func(ctx context.Context) error { return known.Wrote(ctx, w) })
	}
	return nil
}

// updateDrift starts an update. With --direct, no other write of the run's end takes a round trip, so only the process's exit waits for it.
func (c *closing) updateDrift(ctx context.Context, update func(context.Context) error) {
	events := c.Events
	if events.Background == nil {
		c.drift = parallel.Start(func() (struct{}, error) { return struct{}{}, update(ctx) })
		return
	}

	events.Background(func() {
		if err := update(context.WithoutCancel(ctx)); err != nil {
			events.Logger.WarnContext(ctx, "the record of drift was not updated", "error", err)
		}
	})
}

// awaitDrift waits for what startDrift has begun.
func (c *closing) awaitDrift() {
	if c.drift != nil {
		_, err := c.drift.Result()
		c.report(driftrecord.NotUpdated(err)...)
	}
}
