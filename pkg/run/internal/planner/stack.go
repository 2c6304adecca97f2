package planner

import (
	"cmp"
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/internal/aws/cfn"
	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/acting"
	"github.com/slipway-cdk/slipway/pkg/run/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/run/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// Planner plans.
type Planner struct {
	Objects    objectstore.Store
	States     stackstate.Bucket
	Runs       runstore.Runs
	Providers  workingstate.Providers
	Roles      acting.Roles
	Facts      resolver.Gatherer
	Identities workingstate.IdentityFinder
	Live       workingstate.LiveReader
	Journal    workingstate.Journal
	Macros     resolver.MacroRunner
	Fetcher    nested.Fetcher
	Exports    resolver.ExportGuard
	Sealing    secrets.Vault
	Judge      plan.Judge
	Targets    asset.TargetChecker
	// CloudFormation is nil in the simulated AWS, which has none.
	CloudFormation cfn.Connector
	// SettledFirst ends what a dead run has left of a stack, before its journal is replayed.
	SettledFirst func(ctx context.Context, req request.Request, s request.Stack) (diag.Diagnostics, error)
	// Closed is diff.Input.Closed.
	Closed bool

	// holders finds the holders of slots for all stacks of a deployment. It is nil in a stack's own run.
	holders *SlotSearch
}

// Stack is everything that planning a stack yields.
type Stack struct {
	file    File
	View    plan.StackView
	Binding runstore.PlanBinding
	// Occupant is the account whose stack uses this stack's state key. The stack was planned as one that does not exist.
	Occupant string
	// isNew says that the plan is that of a stack's first deploy, and inCloudFormation what CloudFormation has under its name.
	isNew            bool
	inCloudFormation diag.Diagnostics
	// outputs are what the stack will publish, as far as it is known.
	Outputs diff.OutputSet
	// expanded is the template with its macros run and its loops written out; nil when it has none.
	expanded []byte
	// nested are the nested stacks of the template and of the record, children their plans and those of the stacks
	// nested in them: both for the plan of a deployment alone.
	nested   []nestedStack
	Children []*Stack
	// stands is the record, and wanted are the properties that the resources are to have, as people may see them.
	stands *state.Record
	wanted map[string]map[string]any
	// come and gone are the resources that the stack gets and loses.
	come, gone []resident
	// undecided says why the template can't be read before the deploy; nothing else is known then. reads are the earlier
	// stacks of the deployment that values come from, writes what others may read by its name.
	undecided string
	Reads     []string
	writes    map[string]resolver.Written
	stackSecrets
	slots   slotPlan
	desired map[string]map[string]any
	// parent is the plan of the stack around a nested one. again: that has to run it, whatever becomes of its resource.
	parent *Stack
	again  bool
	// leftovers: earlier runs have left something to clean up.
	leftovers bool
	// importers are the stacks of the deployment that use what this plan changes or deletes.
	importers []resolver.Importer
	// ownLeftovers are the physical IDs of what failed creates of this same deployment have left.
	ownLeftovers []string
}

// Stack plans one stack: it loads the record, gathers the facts, diffs, and checks every type and property.
// Nothing is written. earlier is what stacks before it in the same deployment publish, nil in the stack's own run.
// An error is a failure of a store, and the same call may succeed later; what is wrong with the stack is told by
// diagnostics.
func (planner Planner) Stack(ctx context.Context, req request.Request, s request.Stack, command runlog.Command, earlier *resolver.EarlierStacks) (*Stack, diag.Diagnostics, error) {
	if command == runlog.CommandRollback && (s.Passed == nil || earlier == nil) { // recovering a parent recovers its nested stacks
		if diags, err := planner.SettledFirst(ctx, req, s); err != nil || diags.HasErrors() {
			return nil, diags.InStack(s.Name), err
		}
	}
	l, occupant, warnings, err := planner.loadOwn(ctx, req, &s, earlier == nil)
	if err != nil {
		diags, err := runstore.AsDiagnostics(err)
		return nil, diags.InStack(s.Name), err
	}
	p := &Stack{
		View:    plan.StackView{Stack: s.Name, Region: s.Region, Account: s.Account, Command: string(command)},
		Binding: runstore.PlanBinding{StateETag: l.StateETag, TemplateKey: s.TemplateKey}, leftovers: len(l.Cleanup) > 0, Occupant: occupant,
	}
	warnings = append(warnings, planner.warnOverwritten(ctx, s.State(), l)...)
	claimed, err := planner.checkClaims(ctx, s, l, req.Options)
	if err != nil {
		return nil, nil, err
	}
	if warnings = append(warnings, claimed...); claimed.HasErrors() {
		return nil, warnings.InStack(s.Name), nil
	}
	who, err := planner.Identities.Identify(ctx, s.State(), l.Stands, req.Options.StateFormat)
	if err != nil {
		diags, err := runstore.AsDiagnostics(err)
		return nil, append(warnings, diags...).InStack(s.Name), err
	}
	if s.Passed != nil {
		who.Parent, who.LogicalID = s.Passed.Parent, s.Passed.LogicalID
	}
	p.file = File{Version: runstore.Version, Initial: l.Stands == nil, Identity: who}
	from := &origins{tree: s.Constructs, record: l.Stands}
	defer p.display(from, req.PlanRun)
	switch command {
	case runlog.CommandDestroy:
		p.file.Identity.Ends = true
		l.AdoptReceiver()
		diags := append(checkProtection(l, s, req.Options), p.destroy(l, req.Options.DeleteRetained)...)
		if earlier != nil {
			p.nested = p.goneNested()
		}
		more, err := planner.spareSlots(ctx, req, s, p)
		return p, append(warnings, from.locate(append(diags, more...)).InStack(s.Name)...), err
	case runlog.CommandRollback:
		passed := request.Passed{}
		if s.Passed != nil {
			passed = *s.Passed
		}
		if passed.Of != "" {
			if err := planner.pending().leave(ctx, passed.Of, false); err != nil {
				return nil, nil, err
			}
		}
		var unread diag.Diagnostics
		if p.file.Facts.Types, unread = planner.Facts.Types(ctx, s.StackRef, resolver.RecordedTypes(l.Record)); unread.HasErrors() {
			return p, append(warnings, unread...).InStack(s.Name), nil
		}
		of := passed.Deployments
		if of == nil {
			of = []string{cmp.Or(passed.Of, passed.Deployment)}
		}
		replay, etag, diags, err := planner.Journal.Replay(ctx, req.Options, s.State(), l, p.file.Facts.Types, of)
		if passed.Of != "" {
			diags = nil // the secrets of the run are still known
		}
		if err != nil {
			diags, err = runstore.AsDiagnostics(err)
			return p, append(warnings, diags...).InStack(s.Name), err
		}
		if err := planner.restores(ctx, &p.file, s, replay, passed.Of); err != nil {
			return nil, nil, err
		}
		p.Binding.Journal = etag
		p.file.Initial, p.file.Plan, p.file.Replay = false, replay.Plan, &replay
		p.View.Changes, p.View.Replay = workingstate.ReplayChanges(p.file.Facts.Types, replay, l.Stands), replay.Entries
		if earlier != nil {
			p.nested = nestedInReplay(replay)
		}
		return p, append(warnings, diags...).InStack(s.Name), planner.spareSlotsInReplay(ctx, req, s, p, l.Stands)
	}
	p.isNew = l.Stands == nil
	if diags := checkStackName(s, l); diags.HasErrors() {
		return nil, append(warnings, diags...).InStack(s.Name), nil
	}
	if _, _, err := planner.States.Of(s.State()).LoadJournal(ctx); err != nil && !state.IsNotFound(err) && !req.Options.Lenient {
		// A failure could not be added to it.
		diags, err := runstore.AsDiagnostics(err)
		return nil, append(warnings, diags...).InStack(s.Name), err
	}
	src, err := planner.Macros.Source(ctx, req, s, l.Generation)
	if err != nil {
		diags, err := runstore.AsDiagnostics(err)
		return nil, diags.InStack(s.Name), err
	}
	p.Binding.Macros, p.Binding.Expanded = src.Macros, src.Expanded
	warnings = append(warnings, src.Warnings...)
	c := &comparison{Planner: planner, req: req, stack: s, ledger: l, earlier: earlier, plan: p, template: src.T, ran: src.Macros != ""}
	if err := c.run(ctx); err != nil {
		return nil, nil, err
	}
	from.template, warnings = c.template, append(warnings, c.warnUnmatched()...)
	return p, append(warnings, from.locate(c.diags)...).InStack(s.Name), nil
}

// destroy plans the deletion of everything that the record holds. What is retained leaves the record and
// stays, unless it is to be deleted as well.
func (p *Stack) destroy(l *workingstate.State, deleteRetained bool) diag.Diagnostics {
	fates, orphans, diags := workingstate.OrphansOfDestroy(l, deleteRetained)
	p.file.Orphans, p.stands = fates, l.Stands
	pending := slices.Concat(l.Cleanup, orphans)
	unused := leftoverChanges(pending, l.Stands, nil)
	for i := range unused {
		unused[i].Retain = unused[i].Retain && !deleteRetained
	}
	for i, o := range orphans {
		unused[len(l.Cleanup)+i].DeletionPolicy, unused[len(l.Cleanup)+i].UpdateReplacePolicy = o.Resource.DeletionPolicy, ""
	}
	p.View.Changes = append(p.View.Changes, unused...)
	p.file.Plan = plan.BuildDestroy(l.Stands, template.DeleteEdges(deployed(l.Stands)), leftovers(pending, unused)...)
	for i := range p.file.Plan.Operations {
		op := &p.file.Plan.Operations[i]
		if op.Action == plan.ActionForget && deleteRetained {
			op.Action = plan.ActionDelete
		}
		if !plan.RoleOf(op.ID).Old {
			was := workingstate.Entry(l.Stands, op.LogicalID)
			p.View.Changes = append(p.View.Changes, diff.Change{
				LogicalID: op.LogicalID, Type: op.Type, Action: diff.ActionDelete, Stateful: was != nil && diff.Stateful(was),
				Retain: op.Action == plan.ActionForget, DeletionPolicy: op.Policy,
			})
		}
	}
	return diags
}

// dependencyOptions are the choices of an option set about the order of resources.
func dependencyOptions(o request.Options) []template.DependencyOption {
	if o.RelaxVPCRoutes {
		return []template.DependencyOption{template.RelaxVPCRoutes()}
	}
	return nil
}
