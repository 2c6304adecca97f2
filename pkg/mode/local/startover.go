package local

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/localdir"
)

// StartOver deletes the sandbox (the simulated AWS) and the stacks' state, so that the next deploy creates everything again. If a run is in
// progress, StartOver fails and leaves p open. In all other cases it closes p, even if the reset then fails because another process is
// using the --local directory.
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
		what := "rollout " + of.Rollout
		cancel := diag.Slipway("cancel", of.Rollout)
		if of.Rollout == "" {
			h, err := p.Log().Header(ctx, of.RunID)
			if err != nil {
				return fmt.Errorf("reading the header of run %s: %w", of.RunID, err)
			}
			what = "run " + h.Root
			cancel = diag.Slipway("cancel", h.Root)
		}
		cancel = cancel.Flags("--local")
		if p.dir != localdir.DefaultName {
			cancel = cancel.Option("--local-dir", p.dir)
		}
		return diag.Diagnostics{{
			Severity: diag.Error,
			Code:     "local_folder_in_use",
			Summary:  what + " is running in the simulated AWS",
			Detail:   "nothing was removed",
		}}.WithNext("Wait for it to finish, or end it with ", cancel, ", then repeat this command.")
	}
	if err := p.Close(); err != nil {
		return err
	}
	return localdir.StartOver(ctx, p.dir)
}
