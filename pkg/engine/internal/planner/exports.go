package planner

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/template/budget"
)

// stackExports is what a plan knows about the exports and imports of its stack.
type stackExports struct {
	// exported, exportSources and imported describe the stack before the run.
	exported      map[string]any
	exportSources map[string][]string
	imported      []crossstack.Import
	// outputs are the stack's outputs before the run, and otherAccounts is the crossstack.Forecast.Readers of its last deploy.
	outputs       map[string]any
	otherAccounts []addrs.StackRef
	// recreated has the physical.Names that may outlast each resource that the run creates, by logical ID.
	recreated map[string][]string
	// dropsImports is true if the template may no longer use an imported value that the sidecar knows.
	dropsImports bool
	// exportChanges has the exports that the prediction expects to change. guarded are those that the stack's own plan has checked.
	exportChanges map[string]schema.Replacement
	guarded       []string
	// rechecks is resolver.ExportExchange.Rechecks.
	rechecks bool
	// hasReaders is true if the plan of the deployment has found a reader of something that the family deletes.
	hasReaders bool
}

func storedExports(ws *workingstate.State) stackExports {
	return stackExports{
		exported: ws.Record.Exports(), exportSources: ws.CrossStack.Sources, imported: ws.ImportedValues(),
		outputs: ws.Record.Outputs, otherAccounts: ws.CrossStack.Readers,
	}
}

// checkExportOwners refuses a new export whose name another stack has.
func (c *comparison) checkExportOwners(ctx context.Context) (diag.Diagnostics, error) {
	if budget.Exceeded(c.plan.Outputs.Diagnostics) != nil {
		return nil, nil // The outputs are incomplete.
	}
	return c.Exports.GuardOwners(ctx, c.req, c.stack, c.working.Persisted, c.plan.Outputs, c.earlier)
}

// checkExportClaims refuses an export that moves between stacks of the deployment if its owner does not give it up.
func (d *deployment) checkExportClaims() diag.Diagnostics { return d.earlier.OpenClaims() }

// checkImporters refuses to destroy a stack that another stack reads.
func (c *planning) checkImporters(ctx context.Context) (diag.Diagnostics, error) {
	return c.Exports.GuardDestroy(ctx, c.req, nil)
}

// checkReadersOfDestroyed is checkImporters for a deployment, whose other stacks don't count.
func (d *deployment) checkReadersOfDestroyed(ctx context.Context) (diag.Diagnostics, error) {
	return d.Exports.GuardDestroy(ctx, d.req, OtherAccounts(d.req, d.plans))
}

// protectExports completes the forecast of a family with its exports and outputs, and finds the readers that its deletions wait for.
func (planner Planner) protectExports(ctx context.Context, req request.Request, s request.Stack, root *Stack, g *references) (diag.Diagnostics, error) {
	all := g.plans
	family := withNested([]*Stack{root})
	root.Forecast.Exports = exportsOf(g, family)
	for _, p := range family {
		p.noteSecretChanges(root.Forecast.Exports)
	}
	diags, undecided, err := planner.guardPredicted(ctx, req, s, family)
	if err != nil || diags.HasErrors() {
		return diags, err
	}
	req.Forecast = root.Forecast
	users, err := planner.Exports.Users(ctx, req, s, slices.DeleteFunc(slices.Clone(root.Forecast.Exports), func(e crossstack.Export) bool {
		return len(e.Deletions) == 0 && (!undecided[e.Name] || crossstack.IsWeak(e.Name))
	}))
	if err != nil {
		return nil, err
	}
	root.noteReaders(users)
	var outside, uncertain []resolver.ExportUser
	for _, user := range outdated(users) {
		deletes := len(user.Export.Deletions) > 0
		switch {
		case user.ID != "":
			root.importers = append(root.importers, resolver.Importer{ID: user.ID, UsesLeftover: deletes})
			if i := slices.IndexFunc(all, func(p *Stack) bool { return p.ref() == user.Stack }); i >= 0 && deletes {
				for p := all[i]; p.parent != nil; p = p.parent {
					p.mustRun = true // Only its run records that it has the new value.
				}
			}
		case undecided[user.Name]:
			root.rechecks = root.rechecks || deletes
			uncertain = append(uncertain, user)
		case user.Weak() || s.Restore.Reverts() || (!user.Export.Changing && !user.Export.Dropped): // ExportGuard.Guard has refused the others.
			outside = append(outside, user)
		}
	}
	for _, p := range family {
		at := situationOf(req)
		at.nested = p != root
		if err := ofReaders.judge(ctx, at, readStack{Stack: p, users: users, undecided: uncertain}, &diags); err != nil {
			return nil, err
		}
		diags = append(diags, p.leaveToReaders(outside)...)
	}
	return diags, nil
}

// outputName returns the name under which a forecast has an output of the stack.
func (p *Stack) outputName(name string) string {
	return crossstack.OutputName(crossstack.Output{Stack: p.View.Stack, Region: p.View.Region, Name: name})
}

// isReadable reports whether Fn::GetStackOutput can read what a change is about. A template can't name a nested stack.
func (p *Stack) isReadable(c diff.OutputChange) bool {
	return p.parent == nil && (!c.Export || (p.input.Template != nil && p.input.Template.Outputs[c.Name] != nil))
}

// noteSecretChanges marks the secret exports that may change together with a deletion. The prediction sees only their redacted values.
func (p *Stack) noteSecretChanges(exports []crossstack.Export) {
	for i, e := range exports {
		name := e.Name
		if o, weak := crossstack.ParseOutput(name); weak && p.parent == nil {
			name = o.Name
		}
		output, hidden := p.hidden[name]
		same := output.Digest != "" && output.Digest == secrets.OutputDigest(p.file.Masked, name)
		if hidden && !same && !e.Changing && len(e.Deletions) > 0 {
			exports[i].Changing = true
			p.exportChanges = collections.Merge(p.exportChanges, map[string]schema.Replacement{e.Name: schema.ReplaceMaybe})
		}
	}
}

// guardPredicted applies ExportGuard.Guard to the exports whose change only the prediction shows. It also returns the exports for which
// the deploy will tell.
func (planner Planner) guardPredicted(ctx context.Context, req request.Request, s request.Stack, family []*Stack) (diag.Diagnostics, map[string]bool, error) {
	var diags diag.Diagnostics
	undecided := map[string]bool{}
	for _, p := range family {
		var certain diff.OutputSet
		for _, name := range slices.Sorted(maps.Keys(p.exportChanges)) {
			switch {
			case p.exportChanges[name] == schema.ReplaceMaybe:
				undecided[name] = true
			case !slices.Contains(p.guarded, name) && !crossstack.IsWeak(name):
				certain.Changes = append(certain.Changes, diff.OutputChange{Name: name, Export: true, Kind: "modify"})
			}
		}
		s.Name = p.View.Stack
		importers, more, err := planner.Exports.Guard(ctx, req, s, certain, nil)
		if err != nil {
			return nil, nil, err
		}
		p.importers = append(p.importers, importers...)
		diags = append(diags, more.InStack(s.Name)...)
	}
	return diags, undecided, nil
}

// exportsOf describes the exports and outputs of a family, whose first plan is that of the outermost stack.
func exportsOf(g *references, family []*Stack) []crossstack.Export {
	stored := family[0].exportSources
	planned := map[string][]string{}
	changing := map[string]bool{}
	dropped := map[string]bool{}
	tracked := map[string]bool{}
	var deletions, released, notCompared []string
	if root := family[0]; root.input.Template != nil {
		for name, output := range root.input.Template.Outputs {
			if output.Condition == "" || root.input.Conditions[output.Condition] {
				planned[root.outputName(name)] = g.exportSources(root, name)
			}
		}
	}
	for _, p := range family {
		for name, output := range p.Outputs.Sources {
			planned[name] = g.exportSources(p, output)
		}
		for name := range p.exportChanges {
			changing[name] = true
		}
		for _, name := range p.droppedExports() {
			changing[name] = true
			dropped[name] = true
		}
		for _, path := range p.trackedPaths() {
			tracked[path] = true
		}
		deletions = append(deletions, p.deletionPaths()...)
		tracked[p.importsPath()] = true
		if p.dropsImports {
			released = append(released, p.importsPath())
		}
		if p.isUndecided() {
			notCompared = append(notCompared, p.View.Stack)
		}
	}
	deletions = append(deletions, notCompared...)
	everything := family[0].View.Stack
	tracked[everything] = len(deletions) > 0
	gone := func(path string) bool {
		return !tracked[path] && !slices.ContainsFunc(notCompared, func(stack string) bool { return crossstack.Overlap(stack, path) })
	}
	var exports []crossstack.Export
	for _, name := range collections.UnionKeys(collections.Merge(stored, planned), changing) {
		sources, stays := planned[name]
		earlier, known := stored[name]
		e := crossstack.Export{Name: name, Changing: changing[name], Dropped: dropped[name] && !stays}
		// Another tool has deployed the old value, or its resource was renamed. It may come from anything.
		renamed := slices.ContainsFunc(earlier, gone)
		untraced := e.Changing && (!known || renamed)
		// An output can be dropped while it has readers, so that has to be remembered for the deletions of later deploys.
		outlived := crossstack.IsWeak(name) && !stays && (untraced || renamed || slices.Contains(earlier, everything))
		if outlived || (untraced && len(deletions) > 0) {
			sources = append(sources, everything)
		}
		e.Sources = collections.SortUnique(slices.Concat(sources, slices.DeleteFunc(slices.Clone(earlier), gone)))
		e.Deletions = slices.DeleteFunc(slices.Concat(deletions, released), func(path string) bool { return !e.Protects(path) })
		if len(e.Deletions) > 0 && (len(family) > 1 || slices.Contains(e.Sources, everything)) {
			e.Deletions = []string{everything} // The state does not say which resources of other nested stacks an old resource depends on.
		}
		if stays || e.Changing || len(e.Sources) > 0 {
			exports = append(exports, e)
		}
	}
	return exports
}

// exportSources returns the paths of the resources of its own family that an output reads.
func (g *references) exportSources(p *Stack, output string) (sources []string) {
	g.walk([]node{p.node(outputNode, output)}, func(from node, e edge) bool {
		to := e.to
		if to.kind == outputNode && to.plan.input.Template.Outputs[to.name] == nil {
			to = to.plan.resourceInParent()
		}
		switch {
		case e.kind == importEdge:
			sources = append(sources, from.evaluatedIn().importsPath())
		case to.kind != resourceNode:
			return e.kind == valueEdge
		case to.plan.desired[to.name] != nil:
			sources = append(sources, crossstack.Path(to.plan.View.Stack, to.name))
		}
		return false
	})
	return sources
}

// importsPath is the source of an export that passes an imported value on. The release of an old value counts as its deletion, so the stack
// keeps that value, and its producer keeps the resource, until the importers of this stack have the new one.
func (p *Stack) importsPath() string { return crossstack.Path(p.View.Stack, importFunction) }

// child returns the plan of a stack that is nested directly in this one, or nil.
func (p *Stack) child(logicalID string) *Stack {
	for _, child := range p.Children {
		if child.parent == p && child.View.Nested.LogicalID == logicalID {
			return child
		}
	}
	return nil
}

// isUndecided reports whether the stack can't be compared before the deploy.
func (p *Stack) isUndecided() bool {
	return p.View.Undecided != "" || p.View.Nested != nil && p.View.Nested.Undecided != ""
}

// droppedExports returns the exports and outputs that the plan removes.
func (p *Stack) droppedExports() []string {
	if p.View.Nested != nil && p.View.Nested.Gone {
		return slices.Sorted(maps.Keys(p.exported))
	}
	var names []string
	for _, c := range p.Outputs.Changes {
		if _, had := p.exported[c.Name]; had && c.Kind == "remove" {
			names = append(names, c.Name)
		}
		if c.Kind == "remove" && p.isReadable(c) {
			names = append(names, p.outputName(c.Name))
		}
	}
	return names
}

// trackedPaths returns the paths of the resources that the stack has, wants or deletes.
func (p *Stack) trackedPaths() []string {
	paths := p.deletionPaths()
	for id := range p.desired {
		paths = append(paths, crossstack.Path(p.View.Stack, id))
	}
	return paths
}
