package imports

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// Import adds the resources of a template that already exist in AWS to the stack's state. It only reads from AWS.
func Import(ctx context.Context, s *task.Session) error {
	im := importer{Adopter: NewAdopter(s), used: map[string]bool{}, differing: map[*state.Resource][]string{}}
	st, err := draft.OpenSoleStack(ctx, s, &im.in)
	if err != nil {
		return err
	}
	if err := st.RequireImportable(ctx, nil); err != nil {
		return err
	}
	if err := s.LockOwners(ctx); err != nil {
		return err
	}
	root, err := (&draft.Builder{Session: s, Claim: im.claim}).Stack(ctx, st)
	if err != nil {
		return err
	}
	if err := im.checkUnusedEntries(st.Context(ctx), root); err != nil {
		return err
	}
	report := tasks.EditReport{Edits: []tasks.Edit{}}
	for _, d := range root.Family() {
		if err := d.RequireImportable(ctx, d.Added); err != nil {
			return err
		}
	}
	for _, d := range root.Family() {
		if len(d.Added) == 0 {
			continue
		}
		if err := im.Apply(ctx, d); err != nil {
			return err
		}
		for _, id := range slices.Sorted(maps.Keys(d.Added)) {
			e := draft.DescribeEdit(d.Stack, tasks.Imported, id, d.Added[id])
			if want := d.Wanted[id]; want != nil {
				e.Path = moves.Resource{Stack: d.Name, LogicalID: id, Path: d.PathOf(want)}.DisplayPath()
			}
			e.Fields = im.differing[d.Added[id]]
			report.Edits = append(report.Edits, draft.EmitEdit(d.Stack, e))
		}
	}
	s.Report = report
	return nil
}

type importer struct {
	*Adopter
	in tasks.ImportInput
	// used has the keys of the mapping that have matched a resource of the template.
	used map[string]bool
	// differing lists, for each imported resource, the properties that the next deploy will send.
	differing map[*state.Resource][]string
}

// selector returns the mapping's entry for a resource.
func (im importer) selector(d *draft.Stack, want *draft.Resource) (tasks.Selector, bool) {
	path := draft.ConstructPath(want.Resource)
	for _, key := range []string{planner.ResourceAddress(d.Name, want.LogicalID), path, strings.TrimSuffix(path, "/Resource")} {
		if selector, given := im.in.Resources[key]; given && key != "" {
			im.used[key] = true
			return selector, true
		}
	}
	return tasks.Selector{}, false
}

func (im importer) claim(ctx context.Context, d *draft.Stack, want *draft.Resource) (*state.Resource, error) {
	selector, given := im.selector(d, want)
	if !given && (provider.IsCustom(want.Type) || !im.in.ByName && len(im.in.Tags) == 0) {
		return nil, nil
	}
	q, err := im.Search(ctx, d, want)
	if err != nil {
		return nil, err
	}
	var f *found
	switch {
	case given:
		f, err = q.Selected(ctx, selector)
	case im.in.ByName && q.Name() != "":
		f, err = q.ByName(ctx, q.Name())
	case len(im.in.Tags) > 0 && want.Schema.TagProperty != "":
		f, err = q.tagged(ctx, im.in.Tags)
	}
	if err != nil || f == nil {
		return nil, err
	}
	r, differing, err := q.imported(f)
	if err != nil {
		return nil, err
	}
	im.differing[r] = differing
	im.Session.Note(planner.WarnOfExtraItems(d.StackRef, want.LogicalID, r).InStack(d.Name)...)
	if err := im.Own(ctx, d, want.LogicalID, r); err != nil {
		return nil, err
	}
	return r, im.refuseIfInCloudFormation(ctx, d, r)
}

// checkUnusedEntries checks the entries of the mapping that imported nothing. An entry that agrees with the state is accepted, so that an
// import can be repeated.
func (im importer) checkUnusedEntries(ctx context.Context, root *draft.Stack) error {
	var refused diag.Diagnostics
	for _, d := range root.Family() {
		for _, id := range slices.Sorted(maps.Keys(d.Wanted)) {
			selector, given := im.selector(d, d.Wanted[id])
			recorded := d.Working.Record.Resources[id]
			if given && resourcetype.IsStack(d.Wanted[id].Type) {
				refused = append(refused, d.Refusal("stack_is_nested", id, id+" is a nested stack",
					"Name its resources: "+planner.ResourceAddress(d.Name, id)+"/ID.")...)
				continue
			}
			if !given || recorded == nil || recorded.PhysicalID == selector.Name {
				continue
			}
			q, err := im.Search(ctx, d, d.Wanted[id])
			if err != nil {
				return err
			}
			if f, err := q.Selected(ctx, selector); err != nil {
				return err
			} else if f.PhysicalID != recorded.PhysicalID {
				refused = append(refused, d.Refusal("resource_exists", id, id+" is "+recorded.PhysicalID+" already",
					"Remove that resource from the stack with ", diag.Slipway("orphan").On(root.StackRef).With(planner.ResourceAddress(d.Name, id)),
					", which leaves it in AWS. Then import the other one.")...)
			}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(im.in.Resources)) {
		if !im.used[key] {
			refused = append(refused, root.Refusal("resource_not_found", key, "the template has no resource "+key,
				"Name each resource once, by its logical ID or construct path: ", diag.Slipway("diff"), " lists those that are not deployed.")...)
		}
	}
	return refused.Err()
}
