package planner

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// planning holds what the steps and the rules share while one stack is planned.
type planning struct {
	Planner
	at    situation
	req   request.Request
	stack request.Stack
	// earlier has the values that the preceding stacks of the deployment publish. It is nil in the stack's own run.
	earlier *resolver.EarlierStacks
	working *workingstate.State
	plan    *Stack
	// pending are the resources that await deletion.
	pending []state.OldHalf
	// lacksJournal is true once a deploy has found that the stack has no rollback journal.
	lacksJournal bool
	// notes are about the stack as a whole, and come first. diags are the problems of its changes.
	notes, diags diag.Diagnostics
	unchecked    unchecked
}

// planStack plans one stack. Problems with the stack are returned as diagnostics. An error is the failure of a store, and the call can be
// retried.
func (planner Planner) planStack(
	ctx context.Context, at situation, req request.Request, s request.Stack, earlier *resolver.EarlierStacks,
) (*Stack, diag.Diagnostics, error) {
	c := &planning{Planner: planner, at: at, req: req, stack: s, earlier: earlier}
	c.tolerateDenials()
	err := c.load(ctx)
	if err != nil || c.notes.HasErrors() {
		return c.refuse(err)
	}
	from := &origins{tree: s.Constructs, record: c.working.Persisted}
	switch at.command {
	case runlog.CommandDestroy:
		err = c.planDestroy(ctx)
		if !at.nested {
			c.plan.file.APIs = req.Forecast.APIs[s.Name]
		}
	case runlog.CommandRollback:
		err = c.planRollback(ctx, from)
	default:
		if known := c.reused(); known != nil {
			return known, slices.Clone(known.diags), nil
		}
		err = c.giveUpIfUnchecked(c.planDeploy(ctx, from))
	}
	if err != nil {
		return c.refuse(err)
	}
	c.diags = from.locate(c.diags)
	c.plan.display(from, req.PlanRun)
	c.findRevisions()
	c.exemptRemovals(ctx)
	c.markUnemptied()
	c.markSkippedSnapshots()
	c.markUnprotected(ctx)
	if err := c.judge(ctx, ofDenials); err != nil {
		return c.refuse(err)
	}
	c.plan.diags = slices.Concat(c.notes, c.diags).InStack(s.Name)
	return c.plan, slices.Clone(c.plan.diags), nil
}

// refuse returns the result for a stack that has no plan. err may be nil, or hold further diagnostics.
func (c *planning) refuse(err error) (*Stack, diag.Diagnostics, error) {
	refused, err := runstore.AsDiagnostics(err)
	return nil, slices.Concat(c.notes, c.diags, refused).InStack(c.stack.Name), err
}

// judge adds the diagnostics of some phases to those of the stack's changes.
func (c *planning) judge(ctx context.Context, phases ...phase[*planning]) error {
	return slices.Concat(phases...).judge(ctx, c.at, c, &c.diags)
}

// load reads the stack's state, and decides the stack's identity and group. It stops at an error in c.notes.
func (c *planning) load(ctx context.Context) (err error) {
	s := &c.stack
	recoveredWithParent := c.at.nested && c.at.pass == deploymentPass
	if c.at.command == runlog.CommandRollback && !recoveredWithParent {
		if refused, err := c.RecoverFirst(ctx, c.req, *s); err != nil || refused.HasErrors() {
			c.notes = refused
			return err
		}
	}
	own, err := c.loadOwn(ctx)
	if err != nil {
		return err
	}
	if own.occupant != "" {
		s.AccountPrefix = true
	}
	ws := own.working
	c.working = ws
	c.plan = &Stack{
		View:    plan.StackView{Stack: s.Name, Region: s.Region, Account: s.Account, Command: string(c.at.command)},
		Binding: plancheck.Binding{StateETag: s.Unmoved(ws.StateETag), TemplateKey: s.TemplateKey}, leftovers: len(ws.Cleanup) > 0, Occupant: own.occupant,
		stackExports: storedExports(ws), lossEvidence: storedEvidence(ws), app: stackgroup.AppOf(ws.Sidecar),
	}
	if err := afterLoading.judge(ctx, c.at, c, &c.notes); err != nil || c.notes.HasErrors() {
		return err
	}
	c.notes = own.warnings
	if err := ofState.judge(ctx, c.at, c, &c.notes); err != nil || c.notes.HasErrors() {
		return err
	}
	if err := c.identify(ctx); err != nil {
		return err
	}
	c.planMembership()
	return ofIdentity.judge(ctx, c.at, c, &c.notes)
}

// identify begins the plan file with the stack's identity.
func (c *planning) identify(ctx context.Context) error {
	s := c.stack
	identity, err := c.Identities.Identify(ctx, s.State(), c.working.Persisted, c.req.Options.StateFormat)
	if err == nil {
		identity.BalancedNames, err = c.Identities.HasBalancedNames(ctx, s.State(), c.working)
	}
	identity.TwoPartNames = identity.NamesInTwoParts(c.working)
	if c.at.nested {
		identity.Parent = s.Passed.Parent
		identity.LogicalID = s.Passed.LogicalID
	}
	c.plan.file = File{Version: runstore.Version, Initial: c.working.Persisted == nil, Identity: identity, CDKStorage: c.keepsCDKStorage()}
	if was := c.working.Generation; was != nil {
		c.plan.file.FormerTemplate = was.TemplateDigest
	}
	c.plan.file.FoundInputs = c.working.Inputs()
	c.plan.file.FormerHold = c.working.HeldBy()
	if s.Return != nil && !c.at.nested {
		c.plan.View.Revert = &plan.Revert{
			Version: s.Return.Version, Commit: s.Return.Commit, Subject: s.Return.Subject, Undoes: s.Return.Undoes, Switches: s.Return.Switches,
		}
	}
	if s.Moved != nil && !c.at.nested {
		c.plan.file.Moves = s.Moved.Counts
	}
	return err
}

// planDeploy compares the stack's template with its state.
func (c *planning) planDeploy(ctx context.Context, from *origins) error {
	p := c.plan
	p.isNew = c.working.Persisted == nil
	p.sidecarETag = c.working.SidecarETag
	src, err := c.Macros.Source(ctx, c.req, c.stack, c.working.Generation)
	if err != nil {
		return err
	}
	p.Binding.Macros = src.Macros
	p.Binding.Expanded = src.Expanded
	c.notes = append(c.notes, src.Warnings...)
	compared := &comparison{planning: c, template: src.T, macrosRan: src.Macros != ""}
	if err := compared.run(ctx); err != nil {
		return err
	}
	p.compared = true
	p.revisions.next = nextRevisionsIn(compared.result, compared.in.Record, nil)
	from.template = compared.template
	p.findMissingPaths(from)
	c.showSettings()
	return errors.Join(c.judge(ctx, ofDeletes), ofParameters.judge(ctx, c.at, compared, &c.notes), c.compareWithStored(ctx))
}

// planDestroy plans the deletion of the stack's resources.
func (c *planning) planDestroy(ctx context.Context) error {
	p := c.plan
	ws := c.working
	p.file.Identity.Ends = true
	ws.AdoptReceiver()
	ws.AdoptHeld()
	if err := c.findLeftovers(ctx, c.stack, ws, p); err != nil {
		return err
	}
	c.pending = ws.Cleanup
	if err := c.judge(ctx, beforeDestroy); err != nil {
		return err
	}
	c.diags = append(c.diags, p.destroy(ws, c.req.Options.DeleteRetained)...)
	if err := c.retainKeys(ctx, p.View.Changes); err != nil {
		return err
	}
	p.releaseKeptKeys()
	if !nested.DestroysInRollback(c.req) { // What such a destroy retains becomes an orphan, which the next deploy uses again.
		releaseDataLast(p.file.Plan)
	}
	if err := c.spareForeign(ctx); err != nil {
		return err
	}
	if err := c.judge(ctx, ofRemovals, ofDeletes); err != nil {
		return err
	}
	if c.at.pass == deploymentPass {
		p.nested = p.goneNested()
	}
	err := c.keepHeldSlots(ctx)
	p.noteLiftedLimits(c.stack)
	return err
}

// planRollback plans the replay of the stack's rollback journal.
func (c *planning) planRollback(ctx context.Context, from *origins) error {
	p := c.plan
	ws := c.working
	passed := request.Passed{Deployments: c.req.Reverts}
	if c.at.nested {
		passed = *c.stack.Passed
	}
	if passed.Of != "" {
		if err := c.journalReverted(ctx, c.req.RunID, passed.Of); err != nil {
			return err
		}
	}
	types, problems := c.Facts.Types(ctx, c.stack.StackRef, resolver.RecordedTypes(ws.Record))
	if problems.HasErrors() {
		return problems
	}
	p.file.Facts.Types = types
	of := passed.Deployments
	if of == nil {
		of = []string{cmp.Or(passed.Of, passed.Deployment)}
	}
	restorable := func(was *state.Resource, earlier plan.Secrets) (bool, error) {
		return c.Sealing.Restorable(ctx, c.stack.StackRef, was, earlier)
	}
	sameSlots := func(id string, was *state.Resource) (bool, error) {
		now := ws.Record.Resources[id]
		return c.Sealing.SameHiddenSlots(ctx, c.stack.StackRef,
			secrets.Entry{Resource: was, Secrets: ws.SecretsOf(id, was)}, secrets.Entry{Resource: now, Secrets: ws.SecretsOf(id, now)})
	}
	replay, etag, problems, err := c.Journal.Replay(ctx, c.req.Options, c.stack.State(), ws, types, of, restorable, sameSlots)
	if err != nil {
		return err
	}
	if passed.Of == "" { // otherwise the secrets of the run are still known
		c.diags = problems
	}
	c.diags = append(c.diags, c.coverReplay(ctx, types, replay)...)
	if err := c.setRestoredValues(ctx, &p.file, c.stack, replay, passed.Of); err != nil {
		return err
	}
	resends, err := c.addFollowUps(ctx, &replay)
	if err != nil {
		return err
	}
	p.Binding.Journal = etag
	p.file.Initial = false
	p.file.Plan = replay.Plan
	p.file.Replay = &replay
	p.View.Changes = workingstate.ReplayChanges(types, replay, ws.Persisted)
	if passed.Of == "" {
		p.file.Reverted = ws.RevertedReuses(replay)
		p.View.Changes = ws.ShowRevertedReuses(types, p.View.Changes, p.file.Reverted)
	}
	if err := c.retainKeys(ctx, p.View.Changes); err != nil { // The scheduler turns these deletes into releases.
		return err
	}
	p.withResends(resends, func(id string) string { return ws.Record.Resources[id].ResourceType })
	p.file.RebuiltIndexes = rebuiltIndexes(p.View.Changes)
	p.recreated = recreatedByReplay(replay)
	p.View.Replay = replay.Entries
	p.showEmptying(workingstate.StartingEntries(replay, ws))
	p.View.Broadened, p.View.Access = workingstate.ReplayAccess(types, replay, ws.Persisted, from.label)
	if err := c.judge(ctx, ofReplay, ofRemovals, ofDeletes); err != nil {
		return err
	}
	if c.at.pass == deploymentPass {
		p.nested = nestedInReplay(replay)
	}
	return c.keepHeldSlotsInReplay(ctx)
}
