package command

import (
	"context"
	"errors"
	"testing"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// endedPlane is a control plane whose runs have ended. The first read of outputs returns firstErr.
type endedPlane struct {
	plane.Plane
	plane.Reports
	log      memory.RunLog
	firstErr error
	reads    int
}

func (p *endedPlane) Log() runlog.Store { return &p.log }

func (p *endedPlane) Capabilities() plane.Capabilities { return plane.Capabilities{Reports: p} }

func (p *endedPlane) Wait(_ context.Context, runID string) (runlog.Header, error) {
	return runlog.Header{RunID: runID, Status: runlog.StatusClosed}, nil
}

func (p *endedPlane) Outputs(context.Context, string) (map[string]any, error) {
	p.reads++
	if p.reads == 1 && p.firstErr != nil {
		return nil, p.firstErr
	}
	return map[string]any{"Name": "value"}, nil
}

func TestOutcomesAreReadWhenTheRunClosesAndAgainOnlyAfterAnError(t *testing.T) {
	for wantReads, firstErr := range map[int]error{1: nil, 2: errors.New("unavailable")} {
		ctx := t.Context()
		p := &endedPlane{firstErr: firstErr}
		follower := &views.Follower{Log: p.Log()}
		early := newEarlyOutcomes(p, nil, follower)
		_, createErr := p.log.CreateRun(ctx, runlog.Header{RunID: "stack", Kind: runlog.KindStack, Command: runlog.CommandDeploy})
		appendErr := p.log.Append(ctx, runlog.Event{RunID: "root", ID: "started", ChildRun: "stack"})
		_, readErr := follower.Log.Events(ctx, "root", "")
		root, waitErr := early.Wait(ctx, "root")
		if err := errors.Join(createErr, appendErr, readErr, waitErr); err != nil {
			t.Fatal(err)
		}
		known := early.result()
		if p.reads != 1 {
			t.Errorf("the end of the run started %d reads, want 1", p.reads)
		}
		got, err := completeOutcomes(ctx, p, nil, root, []string{"root", "stack"}, known)
		if err != nil || len(got) != 1 || got[0].Outputs["Name"] != "value" || p.reads != wantReads {
			t.Errorf("got %+v, %v after %d reads, want the stack's output after %d", got, err, p.reads, wantReads)
		}
	}
}
