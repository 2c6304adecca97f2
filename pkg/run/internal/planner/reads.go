package planner

import (
	"context"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
)

// Reads are what the stacks of a deployment have read while no operation of it has run. The zero value is ready to use, and safe for
// concurrent use.
type Reads struct {
	ahead.Shared
	// shown has the runstore.PlanViews by the ID of their run. They describe all stacks, so each stack must not decode them again.
	shown sync.Map
}

// shownIn returns the plans that a run has shown. The caller must not change them.
func (planner Planner) shownIn(ctx context.Context, runID string) (views runstore.PlanViews, err error) {
	if planner.Reads != nil {
		if known, ok := planner.Reads.shown.Load(runID); ok {
			return known.(runstore.PlanViews), nil
		}
	}
	err = runstore.Get(ctx, planner.Objects, runstore.ViewsKey(runID), &views)
	if err == nil && planner.Reads != nil {
		planner.Reads.shown.Store(runID, views)
	}
	return views, err
}
