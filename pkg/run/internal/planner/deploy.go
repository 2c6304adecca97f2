package planner

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/budget"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// comparison is the plan of a deploy on its way from the template to the operations.
type comparison struct {
	Planner
	req     request.Request
	stack   request.Stack
	ledger  *workingstate.State
	earlier *resolver.EarlierStacks
	plan    *Stack

	template *template.Template
	// ran: macros have made the template.
	ran    bool
	facts  resolver.Facts
	deps   map[string][]template.Reference
	places *secrets.Places
	in     diff.Input
	result diff.Result
	// pending are the resources that await deletion, and displaced those of them that this deploy takes out of use.
	pending, displaced []state.OldHalf
	diags              diag.Diagnostics
}

// run takes one step after the other, until one finds an error in the stack. What it returns is a failure of a store.
func (c *comparison) run(ctx context.Context) error {
	for _, next := range []func(context.Context) error{c.gather, c.compareWithSlots, c.refuse, c.spare, c.write, c.publish} {
		if err := next(ctx); err != nil || c.diags.HasErrors() {
			return err
		}
	}
	return nil
}

func (c *comparison) add(more diag.Diagnostics) (failed bool) {
	c.diags = append(c.diags, more...)
	return c.diags.HasErrors()
}

// gather finds out all that the template depends on, and writes out its loops.
func (c *comparison) gather(ctx context.Context) error {
	t, p := c.template, c.plan
	// One with loops is validated once they are written out.
	if !t.Unexpanded && c.add(template.Validate(t)) {
		return nil
	}
	f, expanded, more, err := c.Facts.Gather(ctx, c.req, c.stack, t, c.ledger, p.file.Identity.Pseudo(resolver.PseudoOf(c.stack, c.ledger.Stands)), c.earlier)
	if err != nil {
		return err
	}
	c.facts, p.undecided, p.Reads = f, f.Undecided, f.Reads
	if p.Binding.Parameters, err = f.ParameterDigest(t); err != nil || c.add(more) {
		return err
	}
	if expanded, err = c.withReceiver(expanded); err != nil {
		return err
	}
	p.file.TemplateKey = c.stack.TemplateKey
	if c.ran || expanded != t {
		if p.expanded, p.file.TemplateKey, err = runstore.WrittenOut(expanded); err != nil {
			return err
		}
		c.template = expanded
	}
	c.deps = template.Dependencies(expanded, f.Conditions, dependencyOptions(c.req.Options)...)
	c.add(append(checkSnapshots(expanded, f.Conditions), checkDependsOn(expanded, f.Conditions)...))
	return nil
}

// compare finds out what changes. What a rollback has left is taken back where the template has it again, unless it would be
// replaced at once.
func (c *comparison) compare(ctx context.Context) error {
	t, l, o := c.template, c.ledger, c.req.Options
	orphans, err := c.Live.Adoptable(ctx, c.stack, t, c.facts.Conditions, l)
	if err != nil {
		return err
	}
	c.places = c.facts.Places(c.Sealing, c.stack, t, l.Masked)
	var failure error
	kept := func(id string, m intrinsic.Mark) (any, bool) {
		value, same, err := c.places.Unchanged(ctx, id, m, l.Stands.Resources[id])
		failure = errors.Join(failure, err)
		return value, same
	}
	for recorded := l.Stands; ; {
		l.Stands = orphans.Into(recorded)
		c.in = diff.Input{
			Record: l.Stands, Template: t, Conditions: c.facts.Conditions, Dependencies: c.deps, Scope: c.places.Scope(), Kept: kept,
			StackTags: c.stack.Tags, DeleteFirst: o.Replace, Unvalidated: o.DisableValidation, Closed: c.Closed,
			Schema: c.facts.Types.Lookup, Again: c.again(),
		}
		var found, more diag.Diagnostics
		if c.in.Recreate, found = c.recreated(o.RecreateVia, t, l.Stands); found.HasErrors() {
			c.add(found)
			return nil
		}
		if found = diff.Check(c.in); found.HasErrors() {
			c.add(found)
			return nil
		}
		if c.result, more = c.Compute(ctx, c.stack.StackRef, c.in); failure != nil {
			return failure
		}
		if recorded != nil && orphans.Release(c.result.Changes, recorded.Orphans) {
			continue
		}
		if swapped, err := c.Live.Swap(ctx, &orphans, c.stack.StackRef, l, c.replaceable(recorded)); err != nil {
			return err
		} else if swapped {
			continue
		}
		if c.add(append(found, more...)) {
			return nil
		}
		break
	}
	c.plan.file.Orphans = orphans.Fates
	c.pending, c.displaced = orphans.Pending(l)
	orphans.Show(&c.result, t)
	c.add(orphans.Diags)
	return nil
}

// replaceable returns the changes for which an earlier resource may be taken back. A resource that is recreated on request is not.
func (c *comparison) replaceable(recorded *state.Record) []diff.Change {
	if recorded == nil || len(c.req.Options.RecreateVia) > 0 {
		return nil
	}
	return c.result.Changes
}

// refuse finds changes that can't be made, or that would lose data.
func (c *comparison) refuse(ctx context.Context) error {
	rec, changes := c.ledger.Stands, c.result.Changes
	if c.Providers != nil {
		c.add(c.routes())
	}
	c.add(c.resourcePolicies())
	c.add(c.places.InClear(c.result, rec))
	c.add(c.places.Echoed(c.result, c.deps))
	c.places.Answered = secrets.Responders(changes)
	if c.earlier != nil {
		for _, id := range c.nestedStacks() {
			c.places.Answered[id] = true // whether it can is told when all stacks are planned
		}
	}
	for _, change := range changes {
		marks := c.result.Secrets[change.LogicalID]
		if !change.Speculative || change.Action != diff.ActionUpdate || followsReplacement(change, changes) {
			c.plan.needs = append(c.plan.needs, c.places.Needs(change, marks, workingstate.Entry(rec, change.LogicalID))...)
			continue
		}
		// It may come to nothing: its turn will tell, unless all but the secret is known already.
		more, err := c.places.Outdated(ctx, change.LogicalID, marks)
		if err != nil {
			return err
		}
		c.plan.needs = append(c.plan.needs, more...)
	}
	c.add(c.places.Missing(c.plan.needs...))
	if !c.diags.HasErrors() && !c.req.Options.ForceStatefulRecreation {
		c.add(guardStateful(changes, c.req.Options.Severity()))
		c.add(guardDisplaced(leftoverChanges(c.displaced, rec, changes), c.req.Options.Severity()))
	}
	return nil
}

// write puts down the operations, and all that they need.
func (c *comparison) write(ctx context.Context) error {
	l, file := c.ledger, &c.plan.file
	file.Facts, file.Parameters, file.StackTags, file.Masked = c.facts, c.facts.Given, c.stack.Tags, l.Masked
	file.Dependencies, file.Attributes = c.result.Dependencies, wantedAttributes(c.template, c.deps)
	unused := leftoverChanges(c.pending, l.Stands, c.result.Changes)
	file.Assets = c.assets()
	file.Plan = plan.Build(plan.Input{
		Changes: c.result.Changes, Dependencies: c.result.Dependencies, Record: l.Stands, Unchanged: c.result.Unchanged,
		DeleteEdges: template.DeleteEdges(deployed(l.Stands)), Leftovers: inTheWayFirst(c.facts.Types, leftovers(c.pending, unused), c.pending, c.result.Changes),
	})
	c.spareServing(ctx)
	file.Plan.Operations = append(file.Plan.Operations, handlersChoice(file.Plan, l.Stands)...)
	file.Plan = finishing(c.plan.slots.asked.Order(file.Plan), l.Stands)
	if c.req.DeferCleanup {
		file.Plan.Operations = slices.DeleteFunc(file.Plan.Operations, isCleanup)
	}
	if c.req.Cleanup {
		file.Plan.Unchanged = 0 // the first run has counted them
	}
	file.hold(c.stack.Passed, l.Stands)
	c.plan.View.Changes, c.plan.View.Unchanged = slices.Concat(c.result.Changes, unused), c.result.Unchanged
	for i, change := range c.plan.View.Changes {
		c.plan.View.Changes[i].MayReplace = change.Action == diff.ActionUpdate && template.IsCustomResource(change.Type)
	}
	c.plan.ownLeftovers = leftByDeployment(c.pending, c.req)
	c.plan.stands, c.plan.wanted = l.Stands, c.masked()
	c.plan.View.Broadened = diff.Broadened(c.result.Changes, l.Stands, c.plan.wanted)
	return nil
}

// masked are the wanted properties as people may see them.
func (c *comparison) masked() map[string]map[string]any {
	out := maps.Clone(c.result.Desired)
	for id, properties := range out {
		for _, path := range c.result.SecretPaths(id) {
			out[id] = secret.ReplaceIn(properties, path, secret.Mask)
			properties = out[id]
		}
	}
	return out
}

// publish finds out what others will see of the stack, and whether they can live with it.
func (c *comparison) publish(ctx context.Context) error {
	p := c.plan
	p.Reads = append(p.Reads, c.earlier.ReferredTo(c.stack, c.result.Desired)...)
	p.writes = writes(c.places, c.ledger.Stands, c.result)
	if c.earlier != nil { // in the run of its own a nested stack plans itself
		var more diag.Diagnostics
		p.nested, more = nestedIn(c.places, c.ledger.Stands, c.result)
		p.come, p.gone = residents(c.facts.Types, c.stack.Name, c.result.Changes, c.ledger.Stands, c.result.Desired)
		p.desired = c.result.Desired
		p.places, p.marks, p.needs = c.places, c.result.Secrets, append(p.needs, c.readsOfNested()...)
		c.add(more)
	}
	c.in.Scope = c.result.Scope
	p.Outputs = c.evaluateOutputs(ctx, c.stack.StackRef, c.in)
	if exceeded := budget.Exceeded(p.Outputs.Diagnostics); exceeded != nil {
		c.add(exceeded[:1])
		return nil
	}
	if err := c.secretOutputs(ctx); err != nil {
		return err
	}
	p.View.Outputs = p.Outputs.Changes
	importers, more, err := c.Exports.Guard(ctx, c.req, c.stack, p.Outputs, resolver.MovedOutputs(c.template, c.result.Changes))
	if err != nil {
		return err
	}
	p.importers = append(p.importers, importers...)
	c.add(more)
	more, err = c.Exports.GuardOwners(ctx, c.req, c.stack, c.ledger.Stands, p.Outputs, c.earlier)
	c.add(more)
	return err
}

// followsReplacement reports whether a change is there because another resource is replaced: that is no mere
// possibility.
func followsReplacement(c diff.Change, all []diff.Change) bool {
	return slices.ContainsFunc(c.Changes, func(pc diff.PropertyChange) bool {
		return slices.ContainsFunc(all, func(other diff.Change) bool {
			return other.LogicalID == pc.Cause && other.Action == diff.ActionReplace
		})
	})
}

// wantedAttributes lists what Fn::GetAtt and Fn::Sub read of every resource.
func wantedAttributes(t *template.Template, deps map[string][]template.Reference) map[string][]string {
	out := map[string][]string{}
	add := func(ref template.Reference) {
		if ref.Attribute != "" && !slices.Contains(out[ref.Target], ref.Attribute) {
			out[ref.Target] = append(out[ref.Target], ref.Attribute)
		}
	}
	for _, refs := range deps {
		for _, ref := range refs {
			add(ref)
		}
	}
	for _, ref := range t.OutputReferences() {
		add(ref)
	}
	for _, list := range out {
		slices.Sort(list)
	}
	return out
}

// deployed is a record as template.DeleteEdges reads it.
func deployed(rec *state.Record) map[string]template.Deployed {
	if rec == nil {
		return nil
	}
	out := make(map[string]template.Deployed, len(rec.Resources))
	for id, r := range rec.Resources {
		out[id] = template.Deployed{
			Type: r.ResourceType, PhysicalID: r.PhysicalID, Properties: r.Properties,
			Attributes: r.Attributes, Dependencies: r.Dependencies,
		}
	}
	return out
}

// handlersChoice plans the cleanup after updates of custom resources. Their handler may answer an update with
// another physical id, and the old one is then to be deleted once the update has been made
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/crpg-ref-requesttypes-update.html). Where it has
// not, there is nothing to do when the turn of this operation comes. A leftover of an earlier run may have the usual
// id of such a cleanup: then this one has another.
func handlersChoice(p plan.Plan, rec *state.Record) []plan.Operation {
	taken := map[string]bool{}
	for _, op := range p.Operations {
		taken[op.ID] = true
	}
	var out []plan.Operation
	for _, op := range p.Operations {
		standing := workingstate.Entry(rec, op.LogicalID)
		if op.Action != plan.ActionUpdate || !template.IsCustomResource(op.Type) || standing == nil {
			continue
		}
		id := op.ID + plan.OldSuffix
		if taken[id] {
			id = op.ID + ".0" + plan.OldSuffix
		}
		out = append(out, plan.Operation{
			ID: id, Kind: plan.KindResource, Action: plan.ActionDelete, Phase: plan.PhaseCleanup,
			LogicalID: op.LogicalID, Type: op.Type, PhysicalID: standing.PhysicalID, Speculative: true,
		})
	}
	return out
}
