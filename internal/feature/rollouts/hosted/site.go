package hosted

import (
	"context"
	"strings"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/builtin"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/durable"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/invoke"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/pkg/admission"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run"
)

// Site allows a rollout to do what the current admission policy allows the rollout's caller to do.
type Site struct {
	Admission *admission.Desk
	Accounts  invoke.Accounts
}

var _ durable.Site = Site{}

// MayWork implements durable.Site.
func (s Site) MayWork(ctx context.Context, o *spec.Order, w builtin.Work) error {
	grant, err := s.Admission.Grant(ctx, o.Origin.Upload)
	if err != nil {
		return err
	}
	return grant.Stack(admission.Ask{Command: w.Command, Of: w.Of, Stack: w.Place, Options: w.Options, Role: w.Role})
}

// Request implements durable.Site.
func (s Site) Request(ctx context.Context, o *spec.Order, w builtin.Work, runID string) (run.Request, error) {
	grant, err := s.Admission.Grant(ctx, o.Origin.Upload)
	if err != nil {
		return run.Request{}, err
	}
	return grant.Request(ctx, admission.Submission{
		RunID: runID, Assembly: o.Origin.Assembly, Images: o.Origin.Images, Region: w.Place.Region, Role: w.Role,
		Caller: strings.TrimSuffix(o.Caller, " as "+grant.Principal()), Commit: o.Origin.Commit,
		Stacks: []admission.Stack{{ID: w.Stack.ID, Name: w.Stack.Name, DisplayName: w.Stack.Path, TerminationProtection: w.Stack.TerminationProtection}},
	}, w.Submission, w.Place.Account)
}

// MayReach implements durable.Site.
func (s Site) MayReach(ctx context.Context, o *spec.Order, origin string) error {
	grant, err := s.Admission.Grant(ctx, o.Origin.Upload)
	if err != nil {
		return err
	}
	return grant.Origin(origin)
}

// Function implements durable.Site.
func (s Site) Function(ctx context.Context, o *spec.Order, f spec.Function) (invoke.Function, error) {
	if f.Program != "" {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Summary: "a control plane does not run its callers' programs", Next: "Name the ARN of a Lambda function, or add --direct.",
		}}
	}
	function, err := invoke.ParseARN(f.ARN)
	if err != nil {
		return nil, err
	}
	grant, err := s.Admission.Grant(ctx, o.Origin.Upload)
	if err != nil {
		return nil, err
	}
	role, err := grant.Function(f.ARN, function.AccountID, o.RoleIn(function.AccountID))
	if err != nil {
		return nil, err
	}
	return s.Accounts.Lambda(function, role, o.ID), nil
}

// Release implements durable.Site. It does nothing, because uploads expire.
func (Site) Release(string) error { return nil }
