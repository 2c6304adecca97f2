package planner

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// recreatedByDeploy returns Stack.recreated for a deploy.
func recreatedByDeploy(result diff.Result) map[string][]string {
	recreated := map[string][]string{}
	for _, c := range result.Changes {
		if names := result.Recreated(c.LogicalID); len(names) > 0 && !resourcetype.IsStack(c.Type) {
			recreated[c.LogicalID] = names
		}
	}
	return recreated
}

// recreatedByReplay returns Stack.recreated for a rollback.
func recreatedByReplay(replay plan.Replay) map[string][]string {
	recreated := map[string][]string{}
	restored := workingstate.Restored(replay)
	for _, op := range replay.Plan.Operations {
		if op.Action == plan.ActionCreate || op.DeleteFirst {
			recreated[op.LogicalID] = physical.Names(restored[op.LogicalID])
		}
	}
	return recreated
}

// warnOfStaleReaders names the stacks that read a reference to a recreated resource. Their values stay the same, so no deploy writes them.
func (d *deployment) warnOfStaleReaders(ctx context.Context) (diags diag.Diagnostics, _ error) {
	others := OtherAccounts(d.req, d.plans)
	for i, s := range d.req.Stacks[:deployedCount(d.req.Stacks)] {
		family := withNested(d.plans[i : i+1])
		published := publishedValues(family)
		sources := map[string][]recreatedResource{}
		var exports []crossstack.Export
		for _, name := range slices.Sorted(maps.Keys(published)) {
			if sources[name] = recreatedIn(family, published[name]); len(sources[name]) > 0 {
				exports = append(exports, crossstack.Export{Name: name, Changing: true})
			}
		}
		req := d.req
		req.Forecast.Readers = others[s.StackRef]
		users, err := d.Exports.Users(ctx, req, s, exports)
		if err != nil {
			return nil, err
		}
		diags = append(diags, inAccount(s, staleReaderWarnings(users, sources))...)
	}
	return diags, nil
}

// recreatedResource is a key of a plan's Stack.recreated.
type recreatedResource struct {
	plan      *Stack
	logicalID string
}

// publishedValues returns the deployed values that other stacks can read of a family, by the names that their readers have.
func publishedValues(family []*Stack) map[string]any {
	published := map[string]any{}
	if !slices.ContainsFunc(family, func(p *Stack) bool { return len(p.recreated) > 0 }) {
		return published
	}
	for _, p := range family {
		maps.Copy(published, p.exported)
	}
	for name, value := range family[0].outputs {
		published[family[0].outputName(name)] = value
	}
	return published
}

// recreatedIn returns the recreated resources that a value refers to.
func recreatedIn(family []*Stack, value any) (found []recreatedResource) {
	for _, p := range family {
		for _, id := range slices.Sorted(maps.Keys(p.recreated)) {
			if physical.Mentions(value, p.recreated[id]) {
				found = append(found, recreatedResource{p, id})
			}
		}
	}
	return found
}

// staleReaderWarnings returns one warning for each recreated resource that has readers.
func staleReaderWarnings(users []resolver.ExportUser, sources map[string][]recreatedResource) (warnings diag.Diagnostics) {
	var order []recreatedResource
	stacks := map[recreatedResource][]string{}
	for _, user := range users {
		for _, r := range sources[user.Name] {
			if stacks[r] == nil {
				order = append(order, r)
			}
			stacks[r] = append(stacks[r], user.Label(r.plan.ref()))
		}
	}
	for _, r := range order {
		warnings = append(warnings, diag.Diagnostic{
			Severity: diag.Warning, Stack: r.plan.View.Stack, LogicalID: r.logicalID,
			Summary: "stack " + strings.Join(collections.SortUnique(stacks[r]), " and ") + " refers to " + r.logicalID + ", and is not written again after its recreation",
			Detail:  "if the reference keeps its value, a deploy sees no change there, although AWS may drop the link with the old resource",
		}.WithNext("Run ", diag.Slipway("drift"), " on that stack afterwards, and recreate what no longer works with --recreate."))
	}
	return warnings
}
