package imports

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// EntryForDeploy implements planner.Importer. It builds the entry as the import command does. The planner checks the owner.
func EntryForDeploy(ctx context.Context, p planner.Planner, in planner.Import) (*state.Resource, error) {
	s := task.Reading(p, nil, in.Request)
	d := &draft.Stack{
		Stack: s.Blank(in.Stack), Template: in.Input.Template, Facts: in.Facts, Places: in.Places, Input: in.Input,
		Resolver: intrinsic.NewResolver(in.Result.Scope), Wanted: map[string]*draft.Resource{},
	}
	d.Requested = in.Stack
	d.Input.Scope = in.Result.Scope
	d.Want(diff.Result{Changes: []diff.Change{in.Change}, Dependencies: in.Result.Dependencies})
	want := d.Wanted[in.Change.LogicalID]
	if err := d.Resolve(ctx, want); err != nil {
		return nil, err
	}
	q, err := NewAdopter(s).Search(ctx, d, want)
	if err != nil {
		return nil, err
	}
	q.Route = in.Route
	f, err := q.Selected(ctx, tasks.Selector{Name: in.PhysicalID})
	if err != nil {
		return nil, err
	}
	r, _, err := q.imported(f)
	if err != nil {
		return nil, err
	}
	for _, name := range physical.Unreadable(q.Type, want.Plaintext) {
		// Sending the property would remove its extra items.
		hasExtra := slices.ContainsFunc(drift.ExtraPaths(r), func(path string) bool { return strings.HasPrefix(path+".", name+".") })
		if !hasExtra && !q.CreateOnly(name) && q.Type.Replacement([]string{name}) != schema.ReplaceMaybe && !q.maybeSecret(name) {
			r.UnsettledProperties = append(r.UnsettledProperties, name)
		}
	}
	return r, nil
}
