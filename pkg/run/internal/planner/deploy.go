package planner

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/budget"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/crossstack"
	"github.com/slipway-cdk/slipway/pkg/run/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// comparison holds the intermediate results while the deploy of one stack is planned. Its run method lists the steps from the template to
// the operations. Problems with the stack accumulate in diags, and the result goes into plan.
type comparison struct {
	Planner
	req     request.Request
	stack   request.Stack
	working *workingstate.State
	earlier *resolver.EarlierStacks
	plan    *Stack

	template *template.Template
	// macrosRan is true if the template is the output of macros.
	macrosRan bool
	facts     resolver.FactSet
	deps      map[string][]template.Reference
	places    *secrets.Places
	in        diff.Input
	result    diff.Result
	// pending are the resources that await deletion. displaced are those among them that this deploy takes out of use.
	pending, displaced []state.OldHalf
	diags              diag.Diagnostics
	// reusable, rewrites and differences are the results of restore.go.
	reusable    workingstate.Reusable
	rewrites    []SlotEdit
	differences diag.Diagnostics
}

// run executes the steps in order, until an error in c.diags stops them. A returned error is the failure of a store.
func (c *comparison) run(ctx context.Context) error {
	steps := []func(context.Context) error{
		c.gather, c.prepareRestore, c.compareWithSlots, c.reportRestore, c.planCustomResources, c.orderRecreations, c.checkParts, c.checkPreview,
		c.checkChanges, c.buildOperations, c.orderContested, c.warnOfUnread, c.readOutside, c.planOutputs, c.findAbsentLogGroups,
		c.checkResponseRegion,
	}
	for _, next := range steps {
		if err := next(ctx); err != nil || c.stopped() {
			return err
		}
	}
	return nil
}

// isDiff reports whether the plan is only displayed, so that it is of use even if a deploy would be refused.
func (c *comparison) isDiff() bool {
	return c.req.Options.Lenient && c.req.Command == runlog.CommandPlan
}

// stopped reports whether an error ends the planning. A diff goes on once the changes are known. It holds back the errors of the first step
// that has any, and drops those of later steps, which may only follow from them.
func (c *comparison) stopped() bool {
	if !c.diags.HasErrors() {
		return false
	}
	if !c.isDiff() || c.result.Scope == nil || budget.Exceeded(c.diags) != nil {
		return true
	}
	first := len(c.plan.lateErrors) == 0
	found := c.diags
	c.diags = nil
	for _, d := range found {
		if d.Severity != diag.Error {
			c.diags = append(c.diags, d)
		} else if first {
			c.holdBack(d)
		}
	}
	return false
}

// holdBack keeps an error until all stacks of the deployment are planned.
func (c *comparison) holdBack(d diag.Diagnostic) {
	from := &origins{tree: c.stack.Constructs, template: c.template, record: c.working.Persisted}
	c.plan.lateErrors = append(c.plan.lateErrors, from.locate(diag.Diagnostics{d}).InStack(c.stack.Name)...)
}

func (c *comparison) add(more diag.Diagnostics) (failed bool) {
	c.diags = append(c.diags, more...)
	return c.diags.HasErrors()
}

// gather looks up the values that the template depends on, and expands its loops.
func (c *comparison) gather(ctx context.Context) error {
	t := c.template
	p := c.plan
	c.add(c.stack.Warnings)
	// A template with loops is validated after they are expanded.
	if !t.Unexpanded && c.add(template.Validate(t)) {
		return nil
	}
	f, expanded, more, err := c.Facts.Gather(ctx, c.req, c.stack, t, c.working, p.file.Identity.Pseudo(resolver.PseudoOf(c.stack, c.working.Persisted)), c.earlier)
	if err != nil {
		return err
	}
	c.facts = f
	p.undecided = f.Undecided
	p.Reads = f.Reads
	if p.Binding.Parameters, err = f.ParameterDigest(t); err != nil || c.add(more) {
		return err
	}
	if expanded, err = c.withReceiver(expanded); err != nil {
		return err
	}
	if expanded, err = c.asPreview(expanded); err != nil {
		return err
	}
	p.file.TemplateKey = c.stack.TemplateKey
	if c.macrosRan || expanded != t {
		if p.expanded, p.file.TemplateKey, err = runstore.EncodeTemplate(expanded); err != nil {
			return err
		}
		c.template = expanded
	}
	c.deps = template.Dependencies(expanded, f.Conditions, dependencyOptions(c.req.Options)...)
	c.add(append(checkSnapshots(expanded, f.Conditions), checkDependsOn(expanded, f.Conditions)...))
	return nil
}

// compare computes the changes. It adopts an orphan of a rollback if the template has that resource again, unless the orphan would be
// replaced immediately.
func (c *comparison) compare(ctx context.Context) error {
	t := c.template
	ws := c.working
	o := c.req.Options
	orphans, err := c.Live.Adoptable(ctx, c.stack, t, c.facts.Conditions, ws, c.reusable)
	if err != nil {
		return err
	}
	c.places = c.facts.Places(c.Sealing, c.stack, t, ws.Masked)
	if err := c.places.OpenSealed(ctx); err != nil {
		return err
	}
	var failure error
	kept := func(id string, m intrinsic.Mark) (any, bool) {
		value, same, err := c.places.Unchanged(ctx, id, m, ws.Persisted.Resources[id])
		failure = errors.Join(failure, err)
		return value, same
	}
	imports := newImporter(c, &orphans)
	for recorded := ws.Persisted; ; {
		ws.Persisted = orphans.Into(recorded, c.stack.StackRef)
		c.in = diff.Input{
			Record: c.places.WithOpened(ws.Persisted), Template: t, Conditions: c.facts.Conditions, Dependencies: c.deps, Scope: c.places.Scope(), Kept: kept,
			StackTags: c.stack.Tags, DeleteFirst: o.Replace, Unvalidated: o.DisableValidation, Closed: c.Closed,
			Schema: c.facts.Types.Lookup, Again: c.withMissingOutputs(c.mustRun()),
			ServiceDecides: c.serviceDecides, ReplaceStateful: o.ForceStatefulRecreation,
			Outside: func(id, _ string) schema.Replacement {
				return c.req.Forecast.Replacements[crossstack.Path(c.stack.Name, id)]
			},
		}
		var found, more diag.Diagnostics
		if c.in.Recreate, found = c.toRecreate(); found.HasErrors() {
			c.add(found)
			return nil
		}
		found = diff.Check(c.in)
		showsChangesAnyway := c.isDiff() && budget.Exceeded(found) == nil
		if found.HasErrors() && !showsChangesAnyway {
			c.add(found)
			return nil
		}
		c.result, more = c.Compute(ctx, c.stack.StackRef, c.in)
		if failure != nil {
			return failure
		}
		if orphans.Release(c.result.Changes, ws.Record.Orphans) {
			continue
		}
		if swapped, err := c.Live.Swap(ctx, &orphans, c.stack.StackRef, ws, c.replaceable()); err != nil {
			return err
		} else if swapped {
			continue
		}
		if !c.add(found) {
			c.add(more) // It would repeat the errors of the check.
		}
		if c.stopped() {
			return nil
		}
		imported, err := imports.next(ctx)
		if err != nil {
			return err
		}
		if !imported {
			break
		}
	}
	c.plan.file.Orphans = orphans.Decisions
	c.pending, c.displaced = orphans.Pending(ws)
	orphans.Show(&c.result, t)
	c.add(orphans.Diags)
	return nil
}

// replaceable returns the changes for which an earlier resource may be reused. It returns none if the user asks to recreate resources.
func (c *comparison) replaceable() []diff.Change {
	if len(c.req.Options.RecreateVia)+len(c.req.Options.Recreate) > 0 {
		return nil
	}
	return c.result.Changes
}

// checkChanges reports the changes that can't be made, or that would lose data.
func (c *comparison) checkChanges(ctx context.Context) error {
	rec := c.working.Persisted
	changes := c.result.Changes
	if c.Providers != nil {
		c.add(c.checkRoutes())
	}
	c.add(c.resourcePolicies())
	c.add(c.places.WarnClearText(c.result, rec))
	c.add(c.places.CheckSSMValueReads(c.result, c.deps))
	c.places.Available = collections.Merge(c.places.Available, secrets.Responders(changes))
	if c.earlier != nil {
		for _, id := range c.nestedStacks() {
			c.places.Available[id] = true // traceSecrets checks this after all stacks are planned
		}
	}
	for _, change := range changes {
		marks := c.result.Secrets[change.LogicalID]
		if !change.Speculative || change.Action != diff.ActionUpdate || followsReplacement(change, changes) {
			c.plan.needs = append(c.plan.needs, c.places.Needs(change, marks, c.entryAsWritten(change))...)
			continue
		}
		// The update may turn out to be a no-op, which only the run can tell. Require only the secrets that it is certain to write.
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

// buildOperations fills the plan file with the operations and the data that they need.
func (c *comparison) buildOperations(ctx context.Context) error {
	ws := c.working
	file := &c.plan.file
	file.Facts = c.facts
	file.Parameters = c.facts.Given
	file.StackTags = c.stack.Tags
	file.Masked = ws.Masked
	file.Dependencies, file.Attributes = c.result.Dependencies, wantedAttributes(c.template, c.deps)
	unused := leftoverChanges(c.pending, ws.Persisted, c.result.Changes)
	file.Assets = c.assets()
	if c.earlier != nil {
		c.plan.recordedAssets = ws.RecordedAssets()
	}
	c.plan.View.Changes, c.plan.View.Unchanged = slices.Concat(c.result.Changes, unused), c.result.Unchanged
	c.plan.ownLeftovers = leftByDeployment(c.pending, c.req)
	c.plan.current, c.plan.wanted = ws.Persisted, c.redacted()
	c.plan.unused = c.pending
	c.startNameChecks(ctx)
	file.ReleasesImports = slices.ContainsFunc(c.plan.imported, c.facts.Supersedes)
	c.plan.dropsImports = slices.ContainsFunc(c.plan.imported, func(v crossstack.Import) bool { return v.Digest != "" && c.facts.Supersedes(v) })
	importers, err := c.findImporters(ctx)
	if err != nil {
		return err
	}
	old := deleteConflictingFirst(c.facts.Types, leftovers(c.pending, unused), c.pending, c.result.Changes)
	for i := range old {
		path := crossstack.Path(c.stack.Name, old[i].LogicalID)
		if !c.pending[i].Remnant && slices.ContainsFunc(importers, func(u resolver.ExportUser) bool { return u.Export.Protects(path) }) {
			old[i].DeleteFirst = false
		}
	}
	file.Plan = c.plan.slots.initial.Order(plan.Build(plan.Input{
		Changes: collections.Map(c.result.Changes, worstCase), Dependencies: c.result.Dependencies, Record: ws.Persisted, Unchanged: c.result.Unchanged,
		DeleteEdges: deleteEdges(ws), Leftovers: old,
	}))
	c.postponeDeletions(ctx, importers)
	if c.req.Cleanup {
		file.Plan.Unchanged = 0 // the first run has counted them
		file.FinishesCleanup = true
	}
	if c.stack.Passed != nil {
		file.Before = publishedBy(ws.Persisted)
	}
	c.plan.View.Broadened = diff.Broadened(c.result.Changes, ws.Persisted, c.plan.wanted)
	c.add(c.checkOwnStackRemovals(c.req.Options, c.plan, c.pending))
	return nil
}

// redacted returns the desired properties with their secrets redacted.
func (c *comparison) redacted() map[string]map[string]any {
	out := maps.Clone(c.result.Desired)
	for id, properties := range out {
		for _, path := range c.result.SecretPaths(id) {
			out[id] = secret.ReplaceIn(properties, path, secret.Mask)
			properties = out[id]
		}
	}
	return out
}

// planOutputs computes what the stack will publish, and checks that the change does not break other stacks.
func (c *comparison) planOutputs(ctx context.Context) error {
	p := c.plan
	p.Reads = append(p.Reads, c.earlier.ReferredTo(c.stack, c.result.Desired)...)
	p.writes = writes(c.places, c.working.Persisted, c.result)
	if c.earlier != nil { // in a stack's own run, each nested stack is planned by its child run
		var more diag.Diagnostics
		p.nested, more = nestedIn(c.places, c.working.Persisted, c.result)
		p.added, p.removed = moveCandidates(c.facts.Types, c.stack.Name, c.result.Changes, c.working.Persisted, c.result.Desired)
		p.desired = c.result.Desired
		p.input = c.in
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
	moved := resolver.MovedOutputs(c.template, c.result.Changes)
	p.guarded = resolver.ChangedExports(p.Outputs, moved)
	importers, more, err := c.Exports.Guard(ctx, c.req, c.stack, p.Outputs, moved)
	if err != nil {
		return err
	}
	p.importers = append(p.importers, importers...)
	c.add(more)
	if c.stack.Restore.Reverts() {
		if p.file.KeptExports, err = c.Exports.Imported(ctx, c.req, c.stack, p.Outputs); err != nil {
			return err
		}
	}
	more, err = c.Exports.GuardOwners(ctx, c.req, c.stack, c.working.Persisted, p.Outputs, c.earlier)
	c.add(more)
	return err
}

// followsReplacement reports whether a change is caused by the replacement of another resource, and so is certain to happen.
func followsReplacement(c diff.Change, all []diff.Change) bool {
	return slices.ContainsFunc(c.Changes, func(pc diff.PropertyChange) bool {
		return slices.ContainsFunc(all, func(other diff.Change) bool {
			return other.LogicalID == pc.Cause && other.Action == diff.ActionReplace
		})
	})
}

// wantedAttributes lists the attributes that Fn::GetAtt and Fn::Sub read, by logical ID.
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

// deleteEdges returns the order of deletions that the dependencies in the state don't show.
func deleteEdges(ws *workingstate.State) []template.DeleteEdge {
	edges := template.DeleteEdges(deployed(ws.Persisted))
	for _, id := range slices.Sorted(maps.Keys(ws.CrossStack.Dependencies)) {
		for _, on := range ws.CrossStack.Dependencies[id] {
			edges = append(edges, template.DeleteEdge{First: id, Then: on})
		}
	}
	return edges
}

// deployed converts state into the input of template.DeleteEdges.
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
