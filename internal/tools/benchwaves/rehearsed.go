package main

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/report/rehearsal"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// maxRehearsalError is how far the duration that `slipway rehearse` predicts may differ from the measured one, as a fraction. It applies to
// deploys in which every resource takes its typical time.
const maxRehearsalError = 0.05

// estimateDuration returns the duration in seconds that `slipway rehearse` estimates for a deploy.
func estimateDuration(ctx context.Context, p *local.Plane, asm *assembly.Assembly, sub run.Submission) (float64, error) {
	sub.Command, sub.Of, sub.Options.Rehearse = runlog.CommandPlan, sub.Command, true
	id, err := p.Submit(ctx, asm, asm.Stacks, sub)
	if err != nil {
		return 0, err
	}
	if _, err := p.Wait(ctx, id); err != nil {
		return 0, err
	}
	views, err := p.PlanViews(ctx, id)
	if err != nil {
		return 0, err
	}
	r, err := rehearsal.Play(rehearsal.Input{Plan: views, Options: sub.Options, Latency: sandbox.Latency})
	return r.Seconds, err
}
