package planner

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
)

// maxSuggestions limits the warnings of suggestMoves. A user who moves a whole stack does not need one for each resource.
const maxSuggestions = 10

// suggestMoves warns if one stack removes a resource, another adds a similar one, and no third resource matches. Package diff does the same
// within a stack.
func suggestMoves(plans []*Stack) (diags diag.Diagnostics) {
	type trait struct{ account, region, text string }
	added := map[trait][]moveCandidate{}
	removed := map[trait][]moveCandidate{}
	note := func(into map[trait][]moveCandidate, p *Stack, list []moveCandidate) {
		for _, r := range list {
			for _, text := range diff.Traits(r.id, r.typeName, r.properties) {
				t := trait{p.View.Account, p.View.Region, text}
				if text != "" {
					into[t] = append(into[t], r)
				}
			}
		}
	}
	all := withNested(plans)
	if len(all) < 2 || !slices.ContainsFunc(all, func(p *Stack) bool { return len(p.removed) > 0 }) {
		return nil
	}
	for _, p := range all {
		note(added, p, p.added)
		note(removed, p, p.removed)
	}
	for _, p := range all {
		for _, r := range p.added {
			for rank, text := range diff.Traits(r.id, r.typeName, r.properties) {
				t := trait{p.View.Account, p.View.Region, text}
				if len(added[t]) != 1 || len(removed[t]) != 1 || removed[t][0].stack == r.stack || len(diags) == maxSuggestions ||
					!diff.Conclusive(rank, removed[t][0].deployed, r.change.DeletionPolicy, r.change.UpdateReplacePolicy) {
					continue
				}
				diags = append(diags, diag.Diagnostic{
					Severity: diag.Warning, Stack: r.stack, LogicalID: r.id, Summary: r.id + " looks like " + removed[t][0].id + " of stack " + removed[t][0].stack,
					Detail: "a deploy creates the one and deletes the other", Next: "If it has moved, run `slipway refactor --write` first: that keeps the resource.",
				})
				break
			}
		}
	}
	return diags
}

func (d *deployment) suggestMoves() diag.Diagnostics { return suggestMoves(d.plans) }
