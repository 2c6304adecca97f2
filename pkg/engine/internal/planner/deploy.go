package planner

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/budget"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// comparison holds the intermediate results while the deploy of one stack is planned. Its run method lists the steps from the template to
// the operations. Problems with the stack accumulate in diags, and the result goes into plan.
type comparison struct {
	*planning

	template *template.Template
	// macrosRan is true if the template is the output of macros.
	macrosRan bool
	facts     resolver.FactSet
	schemas   *resolver.Schemas
	deps      map[string][]template.Reference
	places    *secrets.Places
	in        diff.Input
	result    diff.Result
	// displaced are those of the pending resources that this deploy takes out of use.
	displaced []state.OldHalf
	// reusable, rewrites and differences are the results of restore.go.
	reusable    workingstate.Reusable
	rewrites    []SlotEdit
	differences diag.Diagnostics
	// unproven has the secrets that count as changed only because they can't be compared.
	unproven []secrets.LostPlace
	// stableValues has the live values of the resources that readUnseen has found stable, by logical ID.
	stableValues map[string]map[string]any
}

// step builds a part of the plan, or judges a phase. Its error is the failure of a store.
type step func(context.Context) error

// run goes through the stages in order, until an error in c.diags stops it after a stage.
func (c *comparison) run(ctx context.Context) error {
	judge := func(p phase[*comparison]) step {
		return func(ctx context.Context) error { return p.judge(ctx, c.at, c, &c.diags) }
	}
	judgeRemovals := func(ctx context.Context) error { return c.judge(ctx, ofRemovals) }
	for _, stage := range [][]step{
		{c.gather},
		{judge(ofTemplate), c.planIgnoredTags},
		{c.repairRedacted, c.concealPlaintext, c.recoverDigests, c.prepareRestore, c.readUnseen},
		{c.compareWithSlots},
		{c.keepRewrites, c.markCustomUpdates, judge(ofComparison)},
		{c.orderRecreations, judge(ofRecreations)},
		{c.deletePartsFirst, judge(ofParts)},
		{judge(ofPreview)},
		{c.judgeEachChange, judge(ofChanges), c.findNeeds, c.exemptReplacements, judge(ofNeeds)},
		{c.planReverts, c.buildOperations, judgeRemovals},
		{c.orderContested, c.planSnapshots, c.noteReaders, judge(ofImports), c.readOutside, c.pinSSMValues},
		{c.planOutputs, judge(ofOutputs)},
		{c.findAbsentLogGroups, judge(ofHandlers)},
	} {
		for _, next := range stage {
			if err := next(ctx); err != nil {
				return err
			}
		}
		if c.stopped() {
			break
		}
	}
	return nil
}

// stopped reports whether an error ends the planning. A diff goes on once the changes are known. It holds back the errors of the first stage
// that has any, and drops those of later stages, which may only follow from them.
func (c *comparison) stopped() bool {
	if !c.diags.HasErrors() {
		return false
	}
	if !c.at.displayed || c.result.Scope == nil || budget.Exceeded(c.diags) != nil {
		return true
	}
	first := len(c.plan.lateErrors) == 0
	found := c.diags
	c.diags = nil
	for _, d := range found {
		if d.Severity != diag.Error {
			c.diags = append(c.diags, d)
		} else if first {
			c.holdBack(d, c.template)
		}
	}
	return false
}

// holdBack keeps an error until all stacks of the deployment are planned. t is the stack's template, or nil.
func (c *planning) holdBack(d diag.Diagnostic, t *template.Template) {
	from := &origins{tree: c.stack.Constructs, template: t, record: c.working.Persisted}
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
	f, expanded, more, err := c.Facts.Gather(ctx, c.req, c.stack, t, c.working, p.file.Identity.Pseudo(c.stack.StackRef, c.working.Persisted), c.earlier)
	if err != nil {
		return err
	}
	c.facts = f
	c.schemas = c.Facts.Schemas(c.req, c.stack.StackRef, f.Types)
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
	if expanded, err = c.withoutIgnoredInputs(expanded); err != nil {
		return err
	}
	p.file.TemplateKey = c.stack.TemplateKey
	if c.macrosRan || expanded != t {
		if p.expanded, p.file.TemplateKey, err = runstore.EncodeTemplate(expanded); err != nil {
			return err
		}
		c.template = expanded
	}
	c.deps = template.Dependencies(expanded, f.Conditions)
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
		if unknown, ok := c.uncompared(id, m); ok {
			return unknown, true
		}
		return value, same
	}
	imports := newImporter(c, &orphans)
	owners := &ownerSearch{comparison: c}
	for recorded := ws.Persisted; ; {
		ws.Persisted = orphans.Into(recorded, c.stack.StackRef)
		c.in = diff.Input{
			Record: c.places.WithOpened(ws.Persisted), Template: t, Conditions: c.facts.Conditions, Dependencies: c.deps, Scope: c.places.Scope(), Kept: kept,
			StackTags: c.stack.Tags, DeleteFirst: o.Replace, Unvalidated: o.DisableValidation, Closed: c.Closed,
			Schema: c.facts.Types.Lookup, Recreated: ws.StaleNames(c.stack.RecreatedByParent()),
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
		found = c.schemas.Check(ctx, c.in)
		c.in.Awaited = c.takenOver()
		c.in.Again = c.withResent(c.withNewAttributes(c.withMissingOutputs(c.mustRun())))
		showsChangesAnyway := c.at.displayed && budget.Exceeded(found) == nil
		if found.HasErrors() && !showsChangesAnyway {
			c.add(found)
			return nil
		}
		if more, err = c.computeWithSSMValues(ctx); err != nil {
			return err
		}
		if failure != nil {
			return failure
		}
		more = c.withAdviceForNewTypes(more)
		if orphans.Release(c.result.Changes, ws.Record.Orphans) {
			continue
		}
		if err := c.skipTakenOver(ctx, owners, &orphans); err != nil {
			return err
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
	return c.withoutRedeployed(c.result.Changes)
}

// buildOperations fills the plan file with the operations and the data that they need.
func (c *comparison) buildOperations(ctx context.Context) error {
	ws := c.working
	file := &c.plan.file
	file.Facts = c.facts
	file.Parameters = c.facts.Given
	file.StackTags = c.stack.Tags
	file.Masked = ws.Masked
	file.RebuiltIndexes = rebuiltIndexes(c.result.Changes)
	file.Dependencies, file.Attributes = c.result.Dependencies, wantedAttributes(c.template, c.deps)
	unused := leftoverChanges(c.pending, ws.Persisted, c.result.Changes)
	if err := c.retainKeys(ctx, c.result.Changes, unused); err != nil {
		return err
	}
	file.Assets = c.assets()
	if c.at.pass == deploymentPass {
		c.plan.recordedAssets = ws.RecordedAssets()
	}
	c.plan.View.Changes, c.plan.View.Unchanged = slices.Concat(c.result.Changes, unused), c.result.Unchanged
	c.plan.ownLeftovers = leftByDeployment(c.pending, c.req)
	c.plan.current = c.judgedState()
	c.plan.wanted = wantedIn(c.result)
	c.plan.unresolved = c.redacted()
	c.plan.unused = c.pending
	c.plan.declared = c.template.Resources
	c.startNameChecks(ctx)
	c.startTypeChecks(ctx)
	superseded := c.facts.Superseded(c.plan.imported)
	file.ReleasesImports = len(superseded) > 0
	c.plan.dropsImports = slices.ContainsFunc(superseded, func(v crossstack.Import) bool { return v.Digest != "" })
	readers, err := c.findReaders(ctx)
	if err != nil {
		return err
	}
	importers := outdated(readers)
	old := deleteConflictingFirst(c.facts.Types, leftovers(c.pending, unused), c.pending, c.result.Changes)
	for i := range old {
		old[i].OfThisDeployment = c.req.Cleanup && runstore.SameDeployment(old[i].RunID, c.req.RunID)
		path := crossstack.Path(c.stack.Name, old[i].LogicalID)
		if !c.pending[i].Remnant && slices.ContainsFunc(importers, func(u resolver.ExportUser) bool { return !u.Weak() && u.Export.Protects(path) }) {
			old[i].DeleteFirst = false
		}
	}
	file.Plan = c.plan.slots.initial.Order(plan.Build(plan.Input{
		Changes: collections.Map(c.result.Changes, worstCase), Dependencies: c.result.Dependencies, Record: ws.Persisted, Unchanged: c.result.Unchanged,
		DeleteEdges: deleteEdges(ws), Leftovers: old, NotAwaited: c.unneededRoutes(),
	}))
	file.Plan = withWaits(file.Plan, c.stack.Name, c.req.Waits)
	c.plan.releaseKeptKeys()
	c.plan.showEmptying(entriesIn(ws.Persisted, c.pending))
	var early diag.Diagnostics
	if err := ofReaders.judge(ctx, c.at, readStack{Stack: c.plan, users: readers}, &early); err != nil {
		return err
	}
	c.add(early)
	c.add(c.plan.leaveToReaders(importers))
	if err := c.postponeDeletions(ctx, importers); err != nil {
		return err
	}
	if err := c.planNoRollback(ctx); err != nil {
		return err
	}
	if c.req.Cleanup {
		file.Plan.Unchanged = 0 // the first run has counted them
		file.FinishesCleanup = true
	}
	if c.at.nested {
		file.Before = publishedBy(ws.Persisted)
	}
	c.plan.View.Broadened = diff.Broadened(c.result.Changes, c.plan.current, c.plan.wanted)
	if len(c.plan.View.Broadened) > 0 {
		diff.MarkBroadening(c.plan.View.Changes, c.plan.current, c.plan.wanted)
	}
	return nil
}

// redacted returns the desired properties with their secrets redacted.
func (c *comparison) redacted() map[string]map[string]any {
	out := maps.Clone(c.result.Desired)
	for id := range out {
		out[id] = redactedIn(c.result, id)
	}
	return out
}

// wantedIn returns Stack.wanted.
func wantedIn(result diff.Result) map[string]map[string]any {
	wanted := maps.Clone(result.Desired)
	for id := range wanted {
		_, wanted[id] = result.Judged(id, nil, redactedIn(result, id))
	}
	return wanted
}

// judgedState returns Stack.current.
func (c *comparison) judgedState() *state.Record {
	if c.working.Persisted == nil {
		return nil
	}

	current := *c.working.Persisted
	current.Resources = maps.Clone(current.Resources)
	for id, was := range current.Resources {
		current.Resources[id], _ = c.result.Judged(id, was, c.result.Desired[id])
	}
	return &current
}

// redactedIn returns the desired properties of a resource with their secrets redacted.
func redactedIn(result diff.Result, id string) map[string]any {
	properties := result.Desired[id]
	for _, path := range result.SecretPaths(id) {
		properties = jsonvalue.ReplaceIn(properties, path, secret.Mask)
	}
	return properties
}

// planOutputs computes what the stack will publish, and checks that the change does not break other stacks.
func (c *comparison) planOutputs(ctx context.Context) error {
	p := c.plan
	p.Reads = append(p.Reads, c.earlier.ReferredTo(c.stack, c.result.Desired)...)
	p.writes = writes(c.places, c.working.Persisted, c.result)
	if c.at.pass == deploymentPass { // in a stack's own run, each nested stack is planned by its child run
		var more diag.Diagnostics
		p.nested, more = nestedIn(c.places, c.working.Persisted, c.result)
		p.added, p.removed = moveCandidates(c.facts.Types, c.stack.Name, c.result.Changes, c.working.Persisted, c.result.Desired)
		p.addNamesByValue()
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
	p.file.ChangedOutputs = len(plancheck.Outputs(plan.StackView{Outputs: p.Outputs.Changes}))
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
	return nil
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
