package planner

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// predicting plans the stacks of a deployment and checks the plans together. If a value that crosses a stack's boundary changes more than
// the plans show, it plans a second time with that knowledge.
func (planner Planner) predicting(ctx context.Context, req request.Request) ([]*Stack, diag.Diagnostics, error) {
	command := req.Command
	if command == runlog.CommandPlan {
		command = req.Of
	}
	destinations := planner.checkDestinations(ctx, req, command)
	defer destinations.stop()
	plans, diags, err := planner.inOrder(ctx, req, command)
	if err != nil {
		return nil, nil, err
	}
	if command == runlog.CommandDeploy && !diags.HasErrors() {
		if plans, diags, err = planner.acrossStacks(ctx, req, plans, diags); err != nil {
			return nil, nil, err
		}
	}
	diags = append(EmptyStacks(req), diags...)
	if !diags.HasErrors() {
		diags = append(diags, suggestMoves(plans)...)
		diags = append(diags, destinations.problems(plans)...)
		duplicates, err := planner.checkCloudFormation(ctx, req, plans)
		if err != nil {
			return nil, nil, err
		}
		diags = append(diags, duplicates...)
		checks, err := planner.newPreflight(ctx, req, plans)
		if err != nil {
			return nil, nil, err
		}
		diags = append(diags, checkRecreateTargets(req.Options, plans)...)
		for i, s := range req.Stacks {
			diags = append(diags, inAccount(s, planner.review(s.Acting(ctx, req.RunID), req, s, plans[i], checks))...)
		}
	}
	return plans, diags, nil
}

// acrossStacks applies the prediction to the plans of a deploy, and gives each its forecast.
func (planner Planner) acrossStacks(ctx context.Context, req request.Request, plans []*Stack, diags diag.Diagnostics) ([]*Stack, diag.Diagnostics, error) {
	pr := predict(plans[:deployedCount(req.Stacks)])
	if pr.unplanned || len(pr.again) > 0 {
		planner.predicted = pr.all
		req.Again = pr.again
		var err error
		if plans, diags, err = planner.inOrder(ctx, req, runlog.CommandDeploy); err != nil || diags.HasErrors() {
			return plans, diags, err
		}
	}
	all := withNested(plans)
	for _, p := range all {
		p.exportChanges = pr.exports[runstore.StackID(p.ref())]
	}
	for i, s := range req.Stacks[:deployedCount(req.Stacks)] {
		plans[i].Forecast.Replacements = pr.replacements[familyID(s.StackRef)]
		plans[i].Forecast.Approved = isApproved(req, s)
		for _, p := range withNested(plans[i : i+1]) {
			plans[i].Forecast.Written = append(plans[i].Forecast.Written, p.file.Facts.WrittenSSM()...)
		}
		more, err := planner.protectExports(ctx, req, s, plans[i], all)
		if err != nil {
			return nil, nil, err
		}
		diags = append(diags, inAccount(s, more)...)
	}
	for _, p := range all {
		if expected, found := pr.changes[runstore.StackID(p.ref())]; found {
			p.hideUnchanged(expected)
		}
	}
	more, err := planner.checkApp(ctx, req, plans)
	return plans, append(diags, more...), err
}

// inOrder returns the plans that the stacks of a deployment have if each sees what the earlier ones will publish. It plans them
// concurrently, and plans a stack again if that has read a value too early or too late.
func (planner Planner) inOrder(ctx context.Context, req request.Request, command runlog.Command) ([]*Stack, diag.Diagnostics, error) {
	earlier := resolver.NoEarlierStacks()
	pruned, diags, err := planner.planPruned(ctx, req, command, earlier)
	if err != nil || diags.HasErrors() {
		return nil, diags, err
	}
	stacks := req.Stacks[:len(req.Stacks)-len(pruned)]
	var plans []*Stack
	if command != runlog.CommandRollback { // a rollback must recover an interrupted run before it reads the state
		defer planner.prefetchAll(ctx, stacks)()
	}
	drafts := planner.drafts(ctx, req, stacks, command, earlier)
	for i, s := range stacks {
		if drafts[i] == nil || !earlier.Agrees(drafts[i].layer) {
			drafts[i] = planner.draft(ctx, req, s, command, earlier)
		}
		d := drafts[i]
		if resolver.MacroStillRunning(d.err) != nil {
			return nil, nil, runningMacros(drafts)
		}
		if d.err != nil {
			return nil, nil, d.err
		}
		earlier.Merge(d.layer)
		diags = append(diags, d.diags...)
		if d.plan != nil {
			plans = append(plans, d.plan)
		}
	}
	if !diags.HasErrors() {
		diags = append(diags, earlier.OpenClaims()...)
		diags = append(diags, traceSecrets(plans, earlier)...)
	}
	return append(plans, pruned...), diags, nil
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

// Occupants returns for each plan the account whose stack uses the planned stack's state key, or "".
func Occupants(plans []*Stack) (accounts []string) {
	for _, p := range plans {
		accounts = append(accounts, p.Occupant)
	}
	return accounts
}

// announce records what a planned stack will publish, for the plans of later stacks.
func (p *Stack) announce(s request.Stack, earlier *resolver.EarlierStacks) {
	earlier.Add(s, p.Outputs, p.writes, p.View.Changes)
	earlier.AddSecrets(s.StackRef, p.hidden, p.Outputs.Exports)
}

// checkRole checks the execution role of a stack. ctx must come from s.Acting.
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

// notCompared returns a placeholder plan for a stack whose template can't be evaluated until another stack is deployed.
func notCompared(s request.Stack, p *Stack) (*Stack, diag.Diagnostics) {
	return &Stack{
			View:    plan.StackView{Stack: s.Name, Region: s.Region, Account: s.Account, Command: p.View.Command, Undecided: p.undecided},
			Binding: p.Binding, Occupant: p.Occupant, app: p.app, isNew: p.isNew, undecided: p.undecided, Reads: p.Reads, stackExports: p.stackExports,
		}, diag.Diagnostics{{
			Severity: diag.Warning, Stack: s.Name, Summary: "the stack can't be compared before the deploy", Detail: p.undecided,
		}}
}
