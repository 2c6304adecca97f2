package imports

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// Orphan removes resources from a stack's state, and leaves them in AWS.
func Orphan(ctx context.Context, s *task.Session) error {
	var in tasks.OrphanInput
	root, err := draft.OpenSoleStack(ctx, s, &in)
	if err != nil {
		return err
	}
	if err := cmp.Or(root.RequireDeployed(), root.RequireIdle(ctx)); err != nil {
		return err
	}
	o := orphaner{session: s, matched: map[string]bool{}}
	for _, name := range in.Resources {
		o.matched[strings.TrimSuffix(name, "/")] = false
	}
	if err := o.stack(ctx, root, request.Nested{TemplateKey: root.TemplateKey, Nested: root.Nested}); err != nil {
		return err
	}
	var refused diag.Diagnostics
	for _, name := range slices.Sorted(maps.Keys(o.matched)) {
		if !o.matched[name] {
			refused = append(refused, root.Refusal("resource_not_found", name, "the state has no resource "+name,
				diag.Slipway("state show").On(root.StackRef), " lists the logical IDs.")...)
		}
	}
	if len(refused) > 0 {
		return refused
	}
	if len(o.declared) > 0 {
		s.Note(diag.Diagnostic{
			Severity: diag.Warning, Code: "still_in_app", Stack: root.Name,
			Summary: "the app still has " + strings.Join(o.declared[:min(len(o.declared), 10)], ", "),
			Next:    "Remove the orphaned resources from the app, or the next deploy creates them again.",
		})
	}
	s.Report = o.report
	return nil
}

type orphaner struct {
	session *task.Session
	// matched records for each given name whether it has matched a resource.
	matched  map[string]bool
	declared []string
	report   tasks.EditReport
}

// matches reports whether the user named a path or a construct that contains it.
func (o *orphaner) matches(path string) (selected bool) {
	for ; path != ""; path = path[:max(strings.LastIndexByte(path, '/'), 0)] {
		if _, named := o.matched[path]; named {
			o.matched[path] = true
			selected = true
		}
	}
	return selected
}

// releaseUnused releases the orphans and pending deletions that are named by physical ID or by logical ID.
func (o *orphaner) releaseUnused(st *task.Stack) {
	for _, name := range slices.Sorted(maps.Keys(o.matched)) {
		id := name[strings.LastIndexByte(name, '/')+1:]
		if planner.ResourceAddress(st.Name, id) != name {
			id = name
		}
		for _, unused := range st.Working.Unused(id) {
			if unused.Resource.PhysicalID == name || planner.ResourceAddress(st.Name, unused.LogicalID) == name {
				o.matched[name] = true
				st.Working.Release(unused.Resource)
				o.report.Edits = append(o.report.Edits, draft.EmitEdit(st, draft.DescribeEdit(st, tasks.Forgotten, unused.LogicalID, unused.Resource)))
			}
		}
	}
}

func (o *orphaner) stack(ctx context.Context, st *task.Stack, source request.Nested) error {
	var declared map[string]*template.Resource
	if source.TemplateKey != "" {
		t, err := runstore.Template(ctx, o.session.Planner.Objects, source.TemplateKey)
		if _, failed := runstore.AsDiagnostics(err); failed != nil {
			return failed
		} else if err == nil { // Without the template, logical IDs still work.
			declared = t.Resources
		}
	}
	o.releaseUnused(st)
	for _, id := range slices.Sorted(maps.Keys(st.Working.Record.Resources)) {
		r := st.Working.Record.Resources[id]
		wanted := declared[id]
		address := planner.ResourceAddress(st.Name, id)
		byPath := wanted != nil && o.matches(draft.ConstructPath(wanted))
		selected := o.matches(address) || byPath || st.Remove
		if workingstate.IsNested(r) {
			inner, err := o.session.Stack(ctx, st.NestedRef(id))
			if err != nil {
				return err
			}
			inner.Remove = selected
			if err := o.stack(ctx, inner, source.Nested[id]); err != nil {
				return err
			}
		}
		if !selected {
			continue
		}
		e := draft.DescribeEdit(st, tasks.Forgotten, id, r)
		if wanted != nil {
			o.declared = append(o.declared, address)
			e.Path = cmp.Or(e.Path, moves.Resource{Stack: st.Name, LogicalID: id, Path: draft.ConstructPath(wanted)}.DisplayPath())
		}
		st.Working.Forget(id)
		o.report.Edits = append(o.report.Edits, draft.EmitEdit(st, e))
	}
	if !st.Remove {
		st.LeaveParts(func(string) bool { return false })
		return nil
	}
	importers, _, err := st.Files().FindImporters(ctx, nil)
	if len(importers) > 0 {
		return st.Refusal(codes.ExportInUse, "", "stack "+importers[0].Stack+" imports "+importers[0].ExportName, "Deploy that stack without the import first.")
	}
	return err
}
