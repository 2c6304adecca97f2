package migrate

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/core/drift"
	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/internal/model/physical"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/run/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/run/internal/statecmd"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// EntryForDeploy implements planner.Planner.ImportEntry. It builds the entry as the import command does. The planner checks the owner.
func EntryForDeploy(ctx context.Context, p planner.Planner, in planner.Import) (*state.Resource, error) {
	s := statecmd.Reading(p, nil, in.Request)
	d := &stackDraft{
		Stack: s.Blank(in.Stack), Template: in.Input.Template, Facts: in.Facts, Places: in.Places, Input: in.Input,
		Resolver: intrinsic.NewResolver(in.Result.Scope), Wanted: map[string]*wantedResource{},
	}
	d.Requested = in.Stack
	d.Input.Scope = in.Result.Scope
	d.want(diff.Result{Changes: []diff.Change{in.Change}, Dependencies: in.Result.Dependencies})
	want := d.Wanted[in.Change.LogicalID]
	if err := d.resolve(ctx, want); err != nil {
		return nil, err
	}
	q, err := newAdopter(s).search(ctx, d, want)
	if err != nil {
		return nil, err
	}
	q.route = in.Route
	f, err := q.selected(ctx, tasks.Selector{Name: in.PhysicalID})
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
		if !hasExtra && !q.createOnly(name) && q.Type.Replacement([]string{name}) != schema.ReplaceMaybe && !q.maybeSecret(name) {
			r.UnsettledProperties = append(r.UnsettledProperties, name)
		}
	}
	return r, nil
}
