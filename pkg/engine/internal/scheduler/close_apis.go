package scheduler

import (
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// reportUnservedRoutes adds a warning to h for each API whose routes a successful deploy has changed too late for its deployment.
func reportUnservedRoutes(h *runlog.Header, file planner.File, ws *workingstate.State, result runlog.Result) error {
	if len(file.APIs) == 0 || result == runlog.ResultFailed {
		return nil
	}

	digests, err := workingstate.RouteDigests(ws.Record, ws.Masked)
	if err != nil {
		return err
	}
	for _, change := range file.APIs {
		if change.Unserved != nil && (change.Certain || digests[change.API] != change.Snapshot.Routes) {
			h.Diagnostics = append(h.Diagnostics, *change.Unserved)
		}
	}
	return nil
}
