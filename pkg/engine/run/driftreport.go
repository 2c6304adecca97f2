package run

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/state/driftrecord"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// driftReportKey is where the report of --on-drift is kept for a caller who can read the state bucket.
func driftReportKey(runID string) string { return runstore.PreviewKey(runID, "drift") }

// DriftReport returns the report that a plan has made under request.Options.OnDrift, as JSON, or nil if it has made none.
func DriftReport(ctx context.Context, e *Engine, runID string) ([]byte, error) {
	obj, err := e.Objects.Get(ctx, driftReportKey(runID))
	if runstore.IsAbsent(err) {
		return nil, nil
	}
	return obj.Body, err
}

// reportDrift gives the report of --on-drift to the caller. It has live values, so it stays apart from the plans, which approvers and
// saved plans get. Everybody else gets only the events. found may be nil.
func (e *Engine) reportDrift(ctx context.Context, req request.Request, found *planner.DriftFound) error {
	if found == nil {
		return nil
	}

	runID := req.RunID
	for i := range found.Events {
		ev := &found.Events[i]
		ev.RunID = runID
		ev.Root = runID
		ev.Command = req.Command
	}
	e.events().Write(ctx, found.Events...)

	known := driftrecord.Store{States: stackstate.New(e.States, e.Log)}
	err := known.Checked(ctx, runID, e.Clock.Now(), found.Readings)
	if err != nil && !awscall.Denied(err) { // A role that may not write the record can still deploy.
		return fmt.Errorf("recording the drift of run %s: %w", runID, err)
	}

	body, err := format.Marshal(found.Report)
	switch {
	case err != nil:
	case req.From == "":
		_, err = e.Objects.Put(ctx, driftReportKey(runID), body, objectstore.Condition{})
	case e.TaskReports != nil:
		req.RunID = tasks.DriftReportID(runID)
		err = e.TaskReports.Finished(ctx, req, request.TaskReport{Body: body})
	}
	if err != nil {
		return fmt.Errorf("reporting the drift of run %s: %w", runID, err)
	}
	return nil
}
