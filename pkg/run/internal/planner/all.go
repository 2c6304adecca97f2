package planner

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// inOrder plans every stack of a deployment, in order: what a stack will publish is pending for the ones after it.
func (planner Planner) inOrder(ctx context.Context, req request.Request) ([]*Stack, diag.Diagnostics, error) {
	command := req.Command
	if command == runlog.CommandPlan {
		command = req.Of
	}
	destinations := planner.checkDestinations(ctx, req, command)
	defer destinations.stop()
	earlier := resolver.NoEarlierStacks()
	var plans []*Stack
	var diags diag.Diagnostics
	if command != runlog.CommandRollback { // which begins with what a dead run has left, and reads after that
		for _, s := range req.Stacks {
			ctx = planner.ahead(ctx, s)
		}
	}
	for i, s := range req.Stacks {
		ctx := s.Acting(ctx, req.RunID)
		more, err := planner.checkRole(ctx, s)
		if err != nil {
			return nil, nil, err
		}
		if more.HasErrors() {
			// Nothing of its account can be read.
			diags = append(diags, inAccount(s, more)...)
			planner.Facts.Presume(ctx, s, earlier)
			continue
		}
		p, more, err := planner.Stack(ctx, req, s, command, earlier)
		if running := resolver.MacroStillRunning(err); running != nil {
			return nil, nil, planner.startOthers(ctx, req, req.Stacks[i+1:], running)
		}
		if err != nil {
			return nil, nil, err
		}
		undecided := p != nil && p.undecided != ""
		if undecided {
			p, more = notCompared(s, p)
		}
		diags = append(diags, inAccount(s, more)...)
		if undecided || more.HasErrors() {
			// What it would have published is not known: the stacks after it must not fail for that.
			planner.Facts.Presume(ctx, s, earlier)
		}
		if undecided {
			plans = append(plans, p)
		}
		if undecided || more.HasErrors() {
			continue
		}
		plans = append(plans, p)
		s.AccountPrefix = s.AccountPrefix || p.Occupant != "" // its nested stacks don't exist either
		p.announce(s, earlier)
		if more, err = planner.planNested(ctx, req, s, p, earlier); err != nil {
			return nil, nil, err
		}
		diags = append(diags, inAccount(s, append(more, moved(append([]*Stack{p}, p.Children...), req.Options)...))...)
	}
	if !diags.HasErrors() {
		diags = append(diags, earlier.OpenClaims()...)
		diags = append(diags, supply(plans, earlier)...)
		diags = append(diags, proposed(plans)...)
		diags = append(diags, destinations.problems(plans)...)
		doubled, err := planner.checkCloudFormation(ctx, req, plans)
		if err != nil {
			return nil, nil, err
		}
		diags = append(diags, doubled...)
		survey := &Preflight{Providers: planner.Providers, Inventory: planner.Facts.Lookups.Inventory}
		for i, s := range req.Stacks {
			diags = append(diags, inAccount(s, planner.review(s.Acting(ctx, req.RunID), req, s, plans[i], survey))...)
		}
	}
	return plans, append(diags, unmatched(req.Options.RecreateVia, plans)...), nil
}

// inAccount adds the account to the diagnostics of a stack whose name is not unique in its deployment.
func inAccount(s request.Stack, diags diag.Diagnostics) diag.Diagnostics {
	for i := range diags {
		if s.Label != "" {
			diags[i].Account = s.Account
		}
	}
	return diags
}

// Occupants lists, plan by plan, the account whose stack uses the planned stack's state key, or "".
func Occupants(plans []*Stack) (accounts []string) {
	for _, p := range plans {
		accounts = append(accounts, p.Occupant)
	}
	return accounts
}

// announce tells the stacks after a planned one what it will publish.
func (p *Stack) announce(s request.Stack, earlier *resolver.EarlierStacks) {
	earlier.Add(s, p.Outputs, p.writes, p.View.Changes)
	earlier.Promise(s.StackRef, p.hidden, p.Outputs.Exports)
}

// ahead asks at once for what the plan of a stack is made from.
func (planner Planner) ahead(ctx context.Context, s request.Stack) context.Context {
	if s.TemplateKey != "" {
		ctx = ahead.Read(ctx, planner.Objects, s.TemplateKey)
	}
	return planner.States.Of(s.State()).AheadOfPlan(ctx)
}

// startOthers starts the macros of the stacks that are yet to be planned, so that all run at the same time. What is
// wrong with a stack its own turn tells.
func (planner Planner) startOthers(ctx context.Context, req request.Request, stacks []request.Stack, running *resolver.MacroRunning) *resolver.MacroRunning {
	all := &resolver.MacroRunning{Stacks: slices.Clone(running.Stacks), Wait: running.Wait}
	for _, s := range stacks {
		ctx := s.Acting(ctx, req.RunID)
		if problem, err := planner.checkRole(ctx, s); err != nil || problem.HasErrors() {
			continue
		}
		l, _, _, err := planner.loadOwn(ctx, req, &s, false)
		if err != nil {
			continue
		}
		_, err = planner.Macros.Source(ctx, req, s, l.Generation)
		if other := resolver.MacroStillRunning(err); other != nil {
			all.Stacks, all.Wait = append(all.Stacks, other.Stacks...), min(all.Wait, other.Wait)
		}
	}
	return all
}

// checkRole checks the role of a stack; ctx acts for it.
func (planner Planner) checkRole(ctx context.Context, s request.Stack) (diag.Diagnostics, error) {
	if planner.Roles == nil {
		return nil, nil
	}
	problem, err := planner.Roles.Check(ctx, s.Account)
	if err != nil || problem == nil {
		return nil, err
	}
	return diag.Diagnostics{*problem}.InStack(s.Name), nil
}

// notCompared is the plan of a stack whose template can't be read before another one is deployed.
func notCompared(s request.Stack, p *Stack) (*Stack, diag.Diagnostics) {
	return &Stack{
			View:    plan.StackView{Stack: s.Name, Region: s.Region, Account: s.Account, Command: p.View.Command, Undecided: p.undecided},
			Binding: p.Binding, Occupant: p.Occupant, isNew: p.isNew, undecided: p.undecided, Reads: p.Reads,
		}, diag.Diagnostics{{
			Severity: diag.Warning, Stack: s.Name, Summary: "the stack can't be compared before the deploy", Detail: p.undecided,
		}}
}
