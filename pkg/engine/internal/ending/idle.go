package ending

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Idle finishes a deploy that has no operations without taking the stack's lock, provided that none of the stack's files has to be written.
// record is the ETag that the state had before planning. Idle returns the header with its counts and warnings. If ok is false, for any
// reason, the stack is unchanged and the run must continue in the normal way.
func (c Closer) Idle(ctx context.Context, h runlog.Header, req request.Request, file planner.File, record string) (_ runlog.Header, ok bool) {
	ctx = req.Stacks[0].Acting(ctx, h.RunID)
	var attempted func() bool
	c.States, c.Files, attempted = c.States.DryRun(h.State())

	ws, err := file.LoadWorking(ctx, c.States.Of(h.State()))
	if err != nil || ws.StateETag != record || len(ws.Cleanup) > 0 {
		return h, false
	}
	if _, _, err := c.States.Of(h.State()).LoadJournal(ctx); !state.IsNotFound(err) {
		return h, false
	}

	h.Diagnostics = slices.Clone(file.Warnings)
	run := &closing{Closer: c, ending: done, header: &h, req: req, file: file, ws: ws}
	run.judge()
	err = run.finishSuccess(ctx)
	return h, err == nil && !attempted() && !h.NotAllInForce()
}
