package planner

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/codes"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// deployment holds the plans of all stacks while they are judged together.
type deployment struct {
	Planner
	at  situation
	req request.Request
	// plans has the plan of each stack of req, unless a stack has errors.
	plans        []*Stack
	earlier      *resolver.EarlierStacks
	destinations *destinationCheck
	outsideUses  []outsideUse
	diags        diag.Diagnostics
}

// judge adds the diagnostics of some phases to those of the deployment.
func (d *deployment) judge(ctx context.Context, phases ...phase[*deployment]) error {
	return slices.Concat(phases...).judge(ctx, d.at, d, &d.diags)
}

// judgePlan returns the diagnostics of a phase for a finished plan. s is the outermost stack of its family.
func (planner Planner) judgePlan(
	ctx context.Context, rules phase[*planning], at situation, req request.Request, s request.Stack, p *Stack,
) (diags diag.Diagnostics, err error) {
	err = rules.judge(ctx, at, &planning{Planner: planner, at: at, req: req, stack: s, plan: p}, &diags)
	return diags, err
}

// predicting plans the stacks of a deployment and checks the plans together. If a value that crosses a stack's boundary changes more than
// the plans show, it plans a second time with that knowledge.
func (planner Planner) predicting(ctx context.Context, req request.Request) (_ []*Stack, _ diag.Diagnostics, err error) {
	d := &deployment{Planner: planner, at: situationOf(req), req: req}
	var ofFile diag.Diagnostics
	if err := ofMoves.judge(ctx, d.at, d, &ofFile); err != nil || ofFile.HasErrors() {
		return nil, ofFile, err
	}
	d.destinations = planner.startDestinationCheck(ctx, req)
	defer d.destinations.stop()
	d.plans, d.diags, err = planner.inOrder(ctx, req)
	if err == nil && d.at.command == runlog.CommandDeploy && !d.diags.HasErrors() {
		err = d.acrossStacks(ctx)
	}
	if err == nil {
		d.showMoves()
		err = ofHistory.judge(ctx, d.at, d, &ofFile)
	}
	d.diags = slices.Concat(ofFile, emptyStacks(req), d.diags)
	if err == nil && !d.diags.HasErrors() {
		d.awaitAcrossStacks()
		err = d.review(ctx)
	}
	if err != nil {
		return nil, nil, err
	}
	return d.plans, d.diags, nil
}

// acrossStacks applies the prediction to the plans of a deploy, and gives each its forecast.
func (d *deployment) acrossStacks(ctx context.Context) (err error) {
	planner := d.Planner
	req := d.req
	pr := predict(d.plans[:deployedCount(req.Stacks)])
	if pr.unplanned || len(pr.again) > 0 {
		planner.predicted = pr.all
		req.Again = pr.again
		if d.plans, d.diags, err = planner.inOrder(ctx, req); err != nil || d.diags.HasErrors() {
			return err
		}
	}
	plans := d.plans
	all := withNested(plans)
	for _, p := range all {
		p.exportChanges = pr.exports[runstore.StackID(p.ref())]
	}
	others := OtherAccounts(req, plans)
	for i, s := range req.Stacks[:deployedCount(req.Stacks)] {
		plans[i].Forecast.Readers = others[s.StackRef]
		plans[i].Forecast.Replacements = pr.replacements[familyID(s.StackRef)]
		plans[i].Forecast.Approved = isApproved(req, s)
		for _, p := range withNested(plans[i : i+1]) {
			plans[i].Forecast.Written = append(plans[i].Forecast.Written, p.file.Facts.WrittenSSM()...)
		}
		more, err := planner.protectExports(ctx, req, s, plans[i], all)
		if err != nil {
			return err
		}
		d.diags = append(d.diags, inAccount(s, more)...)
	}
	for _, p := range all {
		if expected, found := pr.changes[runstore.StackID(p.ref())]; found {
			p.hideUnchanged(expected)
			p.showPredictedResends(expected)
		}
	}
	if err := planner.markSwitches(ctx, plans); err != nil {
		return err
	}
	if err := d.judge(ctx, ofApp); err != nil {
		return err
	}
	d.diags = append(d.diags, planner.noticeLeft(ctx, req, plans)...)
	return nil
}

// inOrder returns the plans that the stacks of a deployment have if each sees what the earlier ones will publish. It plans them
// concurrently, and plans a stack again if that has read a value too early or too late.
func (planner Planner) inOrder(ctx context.Context, req request.Request) ([]*Stack, diag.Diagnostics, error) {
	at := situationOf(req)
	earlier := resolver.NoEarlierStacks()
	pruned, diags, err := planner.planPruned(ctx, at, req, earlier)
	if err != nil || diags.HasErrors() {
		return nil, diags, err
	}
	stacks := req.Stacks[:len(req.Stacks)-len(pruned)]
	var plans []*Stack
	if at.command != runlog.CommandRollback { // a rollback must recover an interrupted run before it reads the state
		defer planner.prefetchAll(ctx, stacks)()
	}
	drafts := planner.drafts(ctx, at, req, stacks, earlier)
	for i, s := range stacks {
		if drafts[i] == nil || !earlier.Agrees(drafts[i].layer) {
			drafts[i] = planner.draft(ctx, at, req, s, earlier)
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
	planner.order.note(stacks, drafts)
	if !diags.HasErrors() {
		if err := ofOrder.judge(ctx, at, &deployment{Planner: planner, at: at, req: req, plans: plans, earlier: earlier}, &diags); err != nil {
			return nil, nil, err
		}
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
	earlier.DropOutputs(s, p.Outputs)
	earlier.AddSecrets(s.StackRef, p.hidden, p.Outputs.Exports)
}

// checkRole checks the execution role of a stack. ctx must come from request.Stack.Acting.
func (c *planning) checkRole(ctx context.Context) (diag.Diagnostics, error) {
	if c.Roles == nil {
		return nil, nil
	}
	problem, err := c.Roles.Check(ctx, c.stack.Account)
	if err != nil || problem == nil {
		return nil, err
	}
	return diag.Diagnostics{*problem}.InStack(c.stack.Name), nil
}

// notCompared returns a placeholder plan for a stack whose template can't be evaluated until another stack is deployed, or with this role.
func notCompared(s request.Stack, p *Stack) (*Stack, diag.Diagnostics) {
	placeholder := &Stack{
		View:    plan.StackView{Stack: s.Name, Region: s.Region, Account: s.Account, Command: p.View.Command, Undecided: p.undecided},
		Binding: p.Binding, Occupant: p.Occupant, app: p.app, isNew: p.isNew, undecided: p.undecided, Reads: p.Reads, stackExports: p.stackExports,
	}
	if p.denied != nil {
		return placeholder, p.denied
	}
	return placeholder, diag.Diagnostics{{
		Severity: diag.Warning, Code: codes.NotCompared, Stack: s.Name, Summary: "the stack can't be compared before the deploy", Detail: p.undecided,
	}}
}
