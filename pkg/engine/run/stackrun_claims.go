package run

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/claims"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// planAndClaim plans a stack under its lock, and claims the exports and slots that the plan changes. It plans again after a new claim,
// because another run may have ended between the two. wait is the number of seconds until an interrupted run with such a claim is recovered.
func (e stackRun) planAndClaim(ctx context.Context, h runlog.Header, req request.Request) (_ planner.File, _ diag.Diagnostics, wait int, _ error) {
	p := e.plannerOf(ctx)
	held := map[string]claims.Mode{}
	for {
		file, diags, err := p.Run(ctx, h, req)
		missing := slices.ContainsFunc(file.Claims, func(c claims.Claim) bool { return c.Mode > held[c.Key] })
		if err != nil || diags.HasErrors() || !missing {
			return file, diags, 0, err
		}
		ctx = objectstore.Fresh(ctx)
		conflict, wait, err := e.claim(ctx, h, req, file.Claims)
		switch {
		case awscall.Code(err) == "AccessDenied":
			return file, diag.Diagnostics{{
				Severity: diag.Error, Code: codes.AccessDenied, Stack: h.Stack.Name,
				Summary: "the run can't claim its exports and slots, so it would not see concurrent runs",
				Detail:  err.Error(), Next: "Allow s3:GetObject and s3:PutObject on " + layout.Claims.Prefix() + "* in the state bucket.",
			}}, 0, nil
		case err != nil:
			diags, err = runstore.AsDiagnostics(err)
			return file, diags, 0, err
		case conflict != nil:
			return file, refuseConflict(*conflict).InStack(h.Stack.Name), wait, nil
		}
		for _, c := range file.Claims {
			held[c.Key] = max(held[c.Key], c.Mode)
		}
		ctx = e.states().Of(h.State()).AheadOfPlan(ctx)
		p = e.planner()
		if file.Initial {
			p.Identities.NewInstance = func() string { return file.Identity.Instance }
		}
	}
}

// claim takes a run's claims. It recovers the dead runs that are in its way.
func (e stackRun) claim(ctx context.Context, h runlog.Header, req request.Request, wanted []claims.Claim) (_ *claims.Conflict, wait int, _ error) {
	stacks, err := e.exports().DeployedTogether(ctx, req)
	if err != nil {
		return nil, 0, err
	}
	together := collections.Map(stacks, func(s request.Stack) addrs.StackRef { return s.StackRef })
	for h.Stack.Name != state.OutermostStack(h.Stack.Name) && h.Parent != h.Root {
		if h, err = e.runs().Header(ctx, h.Parent); err != nil {
			return nil, 0, err
		}
	}
	self := claims.Claimant{Stack: h.Stack, AccountPrefix: h.AccountPrefix, RunID: h.RunID, Deployment: req.VaultRun()}
	store := claims.Store{Objects: e.Objects, States: e.states()}
	if !e.mode().Distributed {
		store.Batches = scheduler.ClaimBatches(e.memory())
	}
	recovered := map[string]bool{}
	for {
		conflict, err := store.Take(ctx, self, wanted, together)
		if err != nil || conflict == nil || conflict.Lock == nil || recovered[conflict.Claimant.RunID] {
			return conflict, 0, err
		}
		if free, wait, err := e.recoverLockHolder(ctx, *conflict.Lock); err != nil || !free {
			return conflict, wait, err
		}
		recovered[conflict.Claimant.RunID] = true
	}
}

func refuseConflict(c claims.Conflict) diag.Diagnostics {
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "claim_conflict", LogicalID: c.Claim.LogicalID,
		Summary: "stack " + c.Claimant.Stack.Name + " (" + c.Claimant.Stack.Region + ") has claimed " + c.Claim.Subject,
		Detail:  "its run " + c.Claimant.RunID + " has not ended", Next: "Wait for that run, and then run the command again.",
	}
	if c.Lock == nil {
		d.Detail = "its run " + c.Claimant.RunID + " has failed, and can still be rolled back"
		d.Next = "Deploy or roll back that stack first, or deploy both stacks together."
	}
	return diag.Diagnostics{d}
}
