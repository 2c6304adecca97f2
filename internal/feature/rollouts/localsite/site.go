// Package localsite implements durable.Site for --local and --direct. A rollout may do whatever its caller may do, and its assembly is kept
// in a directory on this machine.
package localsite

import (
	"context"
	"os/exec"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/builtin"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/durable"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/invoke"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/run/submit"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Site runs rollouts on this machine.
type Site struct {
	Runs *run.Engine
	// Dir has a subdirectory for each open rollout.
	Dir string
	// Accounts is nil with simulated AWS.
	Accounts invoke.Accounts
}

var _ durable.Site = Site{}

// MayWork implements durable.Site. It checks that there are credentials for the stack's account.
func (s Site) MayWork(ctx context.Context, o *spec.Order, w builtin.Work) error {
	if s.Runs.Roles == nil {
		return nil
	}
	denial, err := s.Runs.Roles.Check(run.WithActing(ctx, run.Acting{Role: run.Role{ARN: w.Role}, RunID: o.ID, Stack: w.Place}), w.Place.Account)
	if denial == nil {
		return err
	}
	if w.Role == "" {
		denial.Next = "Give the environment " + w.Environment + " a role there."
	}
	return diag.Diagnostics{*denial}
}

// Request implements durable.Site.
func (s Site) Request(ctx context.Context, o *spec.Order, w builtin.Work, runID string) (run.Request, error) {
	asm, err := assembly.Read(s.folder(o.ID))
	if err != nil {
		return run.Request{}, diag.From(err)
	}
	w.Commit = o.Origin.Commit
	desk := submit.Desk{
		Engine: s.Runs, Account: w.Place.Account, Region: w.Place.Region, Holder: s.Runs.Holder, RunID: runID,
		OwnStorage: o.Origin.OwnStorage,
	}
	if s.Accounts == nil {
		w.Options.DeleteRetained = w.Command == runlog.CommandDestroy
	} else if w.Role != "" {
		desk.Role = &run.Role{ARN: w.Role}
	}
	return desk.Prepare(ctx, asm, spec.Among(asm, w.Target), w.Submission)
}

// MayReach implements durable.Site.
func (Site) MayReach(context.Context, *spec.Order, string) error { return nil }

// Function implements durable.Site.
func (s Site) Function(_ context.Context, o *spec.Order, f spec.Function) (invoke.Function, error) {
	if f.Program != "" {
		if _, err := exec.LookPath(f.Program); err != nil {
			return nil, diag.Errorf("the program of a function can't be run", err.Error())
		}
		return invoke.Program(f.Program), nil
	}
	function, err := invoke.ParseARN(f.ARN)
	if err != nil {
		return nil, err
	}
	if s.Accounts == nil {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Summary: f.ARN + " can't be called with --local", Detail: "the simulated AWS runs no code",
			Next: "Name a program in place of a function, and a file in place of a policy.",
		}}
	}
	return s.Accounts.Lambda(function, run.Role{ARN: o.RoleIn(function.AccountID)}, o.ID), nil
}
