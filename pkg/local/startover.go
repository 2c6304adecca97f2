package local

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/asl"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/localdir"
)

// StartOver removes the simulated AWS and everything that is recorded of it, so that the next deploy makes all afresh. It
// closes the plane, also where it then refuses because another process uses the folder. While a run is at work it refuses
// and leaves the plane open.
func (p *Plane) StartOver(ctx context.Context) error {
	running, err := p.Executions.List(ctx, asl.Query{Status: asl.StatusRunning})
	if err != nil {
		return fmt.Errorf("looking for runs at work: %w", err)
	}
	for _, x := range running {
		if !p.process.Alive(ctx, x.Holder) {
			continue
		}
		var of struct {
			RunID   string `json:"runId"`
			Rollout string `json:"rollout"`
		}
		if err := json.Unmarshal(x.Input, &of); err != nil {
			return fmt.Errorf("reading the input of execution %s: %w", x.ARN, err)
		}
		what, cancel := "rollout "+of.Rollout, "cancel "+of.Rollout
		if of.Rollout == "" {
			h, err := p.Log().Header(ctx, of.RunID)
			if err != nil {
				return fmt.Errorf("reading the header of run %s: %w", of.RunID, err)
			}
			what, cancel = "run "+h.Root, "cancel "+h.Root
		}
		where := " --local"
		if p.dir != localdir.DefaultName {
			where += " --local-dir " + p.dir
		}
		return diag.Diagnostics{{
			Severity: diag.Error,
			Summary:  what + " is running in the simulated AWS",
			Detail:   "nothing was removed",
			Next:     "Wait for its end, or end it with `slipway " + cancel + where + "`, then repeat this command.",
		}}
	}
	if err := p.Close(); err != nil {
		return err
	}
	return localdir.StartOver(ctx, p.dir)
}
