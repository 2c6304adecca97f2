package durable

import (
	"context"
	"os/exec"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/submit"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// LocalSite is the Site of --local and --direct, where a rollout runs on the user's machine with the user's own permissions. The rollout's
// assembly is stored in the state bucket. Each machine that runs the rollout also keeps a local copy.
type LocalSite struct {
	Runs *run.Engine
	// Dir is the directory for local copies of assemblies. It has a subdirectory for each unfinished rollout.
	Dir string
	// Accounts provides access to real AWS accounts. It is nil when AWS is simulated.
	Accounts Accounts
	// CloudWatch returns a client that reads the alarms in a real AWS account and region.
	CloudWatch func(as acting.Acting) spec.AlarmReader
}

var _ Site = LocalSite{}

// MayWork implements Site. It checks that this machine has credentials for the AWS account of every stack in w.Targets.
func (s LocalSite) MayWork(ctx context.Context, o *spec.Order, w Work) error {
	if s.Runs.Roles == nil {
		return nil
	}
	for _, t := range w.Targets {
		denial, err := s.Runs.Roles.Check(acting.With(ctx, actingFor(o, t)), t.Place.Account)
		if err != nil {
			return err
		}
		if denial != nil {
			if t.Role == "" {
				denial.Next = "Give the environment " + t.Environment + " a role there."
			}
			return diag.Diagnostics{*denial}
		}
	}
	return nil
}

func actingFor(o *spec.Order, t spec.Target) acting.Acting {
	return acting.Acting{Role: acting.Role{ARN: t.Role}, RunID: o.ID, Stack: t.Place}
}

// Request implements Site.
func (s LocalSite) Request(ctx context.Context, o *spec.Order, w Work, runID string) (request.Request, error) {
	roles := map[string]*acting.Role{}
	for _, t := range w.Targets {
		if s.Accounts != nil && t.Role != "" {
			roles[t.Stack.ID] = &acting.Role{ARN: t.Role}
		}
	}
	submitter := submit.Desk{Engine: s.Runs, Holder: s.Runs.Holder, RunID: runID, OwnStorage: o.Origin.OwnStorage, Accounts: submit.Accounts{ByStack: roles}}
	submitter.Account, submitter.Region = w.Home()
	if w.Returning {
		return submitter.Prepare(ctx, nil, collections.Map(w.Targets, describedStack), w.Submission)
	}

	dir, assets, err := s.fetch(ctx, o, w.Version)
	if err != nil {
		return request.Request{}, err
	}
	asm, err := assembly.Read(dir)
	if err != nil {
		return request.Request{}, diag.From(err)
	}
	if w.Converting {
		asm.Missing = nil // The version has been deployed, so a return to it is not refused.
	}

	w.Options.SkipAssets = w.Options.SkipAssets || !assets
	stacks := spec.Among(asm, w.Targets...)
	for _, t := range w.Targets {
		if t.Stack.Removed && len(spec.Among(asm, t)) == 0 {
			stacks = append(stacks, describedStack(t))
		}
	}
	return submitter.Prepare(ctx, asm, stacks, w.Submission)
}

// describedStack returns a stack without a template.
func describedStack(t spec.Target) *assembly.Stack {
	return &assembly.Stack{ID: t.Stack.ID, Name: t.Stack.Name, DisplayName: t.Stack.Path, Account: t.Place.Account, Region: t.Place.Region}
}

// Alarms implements Site.
func (s LocalSite) Alarms(_ context.Context, o *spec.Order, at spec.Target) (spec.AlarmReader, error) {
	switch {
	case s.Accounts == nil:
		return spec.SimulatedAlarms{Objects: s.Runs.Objects, Clock: s.Runs.Clock}.In(at.Place.Account, at.Place.Region), nil
	case s.CloudWatch == nil:
		return nil, diag.Errorf("alarms can't be read", "this program has no client for CloudWatch").WithCode("unsupported_in_mode")
	}
	return s.CloudWatch(actingFor(o, at)), nil
}

// LossApprover implements Site. Without a control plane, everybody who has the credentials may approve a rollout.
func (LocalSite) LossApprover(context.Context, *spec.Order, Work, []addrs.StackRef) (Approver, error) {
	return RolloutApprover, nil
}

// MayReach implements Site.
func (LocalSite) MayReach(context.Context, *spec.Order, string) error { return nil }

// MayTest implements Site.
func (LocalSite) MayTest(context.Context, *spec.Order, bool) error { return nil }

// Function implements Site.
func (s LocalSite) Function(_ context.Context, o *spec.Order, f spec.Function) (Function, error) {
	if f.Program != "" {
		if _, err := exec.LookPath(f.Program); err != nil {
			return nil, diag.Errorf("the program of a function can't be run", err.Error()).WithCode("invalid_function")
		}
		return programFunction(f.Program), nil
	}
	function, err := ParseFunctionARN(f.ARN)
	if err != nil {
		return nil, err
	}
	if s.Accounts == nil {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "unsupported_in_mode", Summary: f.ARN + " can't be called with --local", Detail: "the simulated AWS runs no code",
			Next: "Name a program in place of a function, and a file in place of a policy.",
		}}
	}
	return s.Accounts.Lambda(function, acting.Role{ARN: o.RoleIn(function.AccountID)}, o.ID), nil
}
