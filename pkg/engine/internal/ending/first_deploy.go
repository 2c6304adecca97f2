package ending

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// FirstDeploy is the first deploy of a stack, in the turn that finds all of its operations successful.
type FirstDeploy struct {
	Header   runlog.Header
	Request  request.Request
	File     planner.File
	Template *template.Template
	Ops      map[string]runlog.Op
	Working  *workingstate.State
}

// Anticipate puts the outputs and the settings of a first deploy into its working state, so that the turn's save leaves nothing to save at
// the end. They replace nothing that a rollback would need. It returns the generation to save.
//
// It changes nothing if the end has more to do: to report an error or a warning, or to publish a secret output.
func (c Closer) Anticipate(ctx context.Context, first FirstDeploy) state.Generation {
	first.Header.Diagnostics = nil
	run := &closing{Closer: c, header: &first.Header, req: first.Request, file: first.File, ops: first.Ops, ws: first.Working}
	d := &finishedDeploy{closing: run, stack: first.Request.Stacks[0], template: first.Template}

	in, set, hidden, err := d.evaluateOutputs(ctx)
	if err != nil || len(hidden) > 0 || len(set.Failed) > 0 {
		return d.file.Interim(d.ws)
	}

	d.warnOfMadeUp(ctx, in, set.Changes)
	outputs, warnings := diff.Carry(in, set)
	if len(d.header.Diagnostics) > 0 || len(warnings) > 0 {
		return d.file.Interim(d.ws)
	}

	d.outputs = outputs
	d.exports = outputExports(set, d.ws.Persisted, outputs)
	d.recordOutputs(ctx)
	d.recordPaths()
	return d.recordSettings()
}
