package planner

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// deployment holds the plans of all stacks while they are made and judged together.
type deployment struct {
	Planner
	at  situation
	req request.Request
	// plans has the plan of each stack of req, unless a stack has errors.
	plans        []*Stack
	earlier      *resolver.EarlierStacks
	destinations *destinationCheck
	outsideUses  []outsideUse
	predecessors []predecessor
	nearMisses   []missedResources
	older        olderCommit
	diags        diag.Diagnostics

	// declared has the stacks in the app's order. leaving is nil until it is known which of them stay with CloudFormation.
	declared []request.Stack
	leaving  *omission
	// sharing and prediction are nil until they have been derived from the plans of the present stacks in their present order.
	sharing    *slotSharing
	prediction *prediction
	// graph is what references returns.
	graph *references

	// readsLive is true if the plans get the live values, and updates then has those that were judged. drift is set once checkedDrift is.
	readsLive, checkedDrift bool
	updates                 []*liveUpdate
	drift                   driftCheck
	// live has crossstack.Forecast.Live of all stacks.
	live map[string]crossstack.Live
	// awaited has the paths that awaitForAccess has found, and resent those of resendReferences. Both are sorted.
	awaited, resent []string
}

// revision looks at the plans of a round. If it learns something that they did not know, it changes the inputs of the next round, and
// returns true. It forgets whatever was derived from the earlier inputs. Each one can learn only a finite number of things.
type revision func(*deployment, context.Context) (bool, error)

// Deployment plans a deploy, a destroy or a rollback, or the plan run of one. It may sort the stacks, and leave out those that stay with
// CloudFormation. Problems with a stack are in the result's diagnostics.
func (planner Planner) Deployment(ctx context.Context, req request.Request) (*Deployment, error) {
	d := planner.newDeployment(req)
	if req.Command != runlog.CommandPlan && DemandsApproval(req) {
		d.req.Options.Outline = true // The outline shows whether an approved plan is stale.
	}
	var err error
	switch {
	case req.Options.AssetsOnly && req.Command == runlog.CommandPlan:
		err = d.checkReadiness(ctx)
	case req.Options.AssetsOnly:
		d.req.Stacks = nil
		err = d.plan(ctx, (*deployment).applyPrediction, (*deployment).shareSlots)
		d.req.Stacks = req.Stacks
	default:
		d.readsLive = true
		err = d.plan(ctx, (*deployment).sortByReads, (*deployment).applyPrediction, (*deployment).redeployAPIs, (*deployment).shareSlots,
			(*deployment).leaveOutStaying, (*deployment).shareKeptKeys, (*deployment).awaitForAccess, (*deployment).resendReferences,
			(*deployment).checkDrift)
	}
	if err != nil {
		return nil, err
	}
	return d.finish(ctx, req)
}

// All plans exactly the stacks of a request, in their order, for a state command that needs to know what their templates declare.
func (planner Planner) All(ctx context.Context, req request.Request) ([]*Stack, diag.Diagnostics, error) {
	d := planner.newDeployment(req)
	err := d.plan(ctx, (*deployment).applyPrediction, (*deployment).shareSlots)
	return d.plans, d.diags, err
}

func (planner Planner) newDeployment(req request.Request) *deployment {
	if planner.Reads == nil {
		planner.Reads = new(Reads)
	}
	planner.order = readOrder{}
	return &deployment{Planner: planner, at: situationOf(req), req: req, declared: req.Stacks, live: map[string]crossstack.Live{}}
}

// plan plans all stacks in rounds, until no revision has anything to change. It then judges the plans once. Most deployments need one round.
func (d *deployment) plan(ctx context.Context, revisions ...revision) (err error) {
	if d.at.command != runlog.CommandRollback { // A rollback first recovers the stack's last run.
		ctx = d.Reads.In(ctx)
	}
	d.names = d.newNameSearch()
	defer d.names.running.Wait()
	d.startOver()
	var ofFile diag.Diagnostics
	if err := ofMoves.judge(ctx, d.at, d, &ofFile); err != nil || ofFile.HasErrors() {
		d.diags = ofFile
		d.blamePreviews(ctx, d.req, d.diags)
		return err
	}
	d.destinations = d.startDestinationCheck(ctx, d.req)
	defer func() { d.destinations.stop() }()
	for revised := true; revised; {
		round := d.req
		round.Forecast.Live = d.live
		round.Forecast.Awaited = d.awaited
		round.Forecast.Resent = d.resent
		if d.prediction != nil {
			round.Again = d.prediction.again
		}
		if d.plans, d.diags, err = d.inOrder(ctx, round); err != nil {
			return err
		}
		revised = false
		for _, revise := range revisions {
			if revised, err = revise(d, ctx); err != nil {
				return err
			}
			if revised {
				break
			}
		}
	}
	return d.review(ctx, ofFile)
}

// startOver forgets what was derived from the plans, because the stacks or their order have changed.
func (d *deployment) startOver() {
	d.owners = d.newSlotSearch()
	d.sharing = nil
	d.req.Slots = nil
	d.forgetPrediction()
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
	placeholder.View.Revert = p.View.Revert
	placeholder.file.CDKStorage = p.file.CDKStorage
	if p.denied != nil {
		return placeholder, p.denied
	}
	return placeholder, diag.Diagnostics{{
		Severity: diag.Warning, Code: codes.NotCompared, Stack: s.Name, Summary: "the stack can't be compared before the deploy", Detail: p.undecided,
	}}
}
