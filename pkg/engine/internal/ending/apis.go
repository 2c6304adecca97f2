package ending

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// reportUnservedRoutes adds a warning for each API whose routes a successful deploy has changed too late for its deployment.
func (c *closing) reportUnservedRoutes(context.Context) error {
	if len(c.file.APIs) == 0 || c.result == runlog.ResultFailed {
		return nil
	}

	digests, err := workingstate.RouteDigests(c.ws.Record, c.ws.Masked)
	if err != nil {
		return err
	}
	for _, change := range c.file.APIs {
		if change.Unserved != nil && (change.Certain || digests[change.API] != change.Snapshot.Routes) {
			c.report(*change.Unserved)
		}
	}
	return nil
}
