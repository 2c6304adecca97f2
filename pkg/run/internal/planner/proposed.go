package planner

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
)

// mostProposed: who moves a whole stack needs no list of it.
const mostProposed = 10

// proposed tells of resources that one stack loses and another one gets, where no third one is like them. Within a stack package diff does.
func proposed(plans []*Stack) (diags diag.Diagnostics) {
	type trait struct{ account, region, text string }
	come, gone := map[trait][]resident{}, map[trait][]resident{}
	note := func(into map[trait][]resident, p *Stack, list []resident) {
		for _, r := range list {
			for _, text := range diff.Traits(r.id, r.typeName, r.properties) {
				if t := (trait{p.View.Account, p.View.Region, text}); text != "" {
					into[t] = append(into[t], r)
				}
			}
		}
	}
	all := withNested(plans)
	if len(all) < 2 || !slices.ContainsFunc(all, func(p *Stack) bool { return len(p.gone) > 0 }) {
		return nil
	}
	for _, p := range all {
		note(come, p, p.come)
		note(gone, p, p.gone)
	}
	for _, p := range all {
		for _, r := range p.come {
			for rank, text := range diff.Traits(r.id, r.typeName, r.properties) {
				t := trait{p.View.Account, p.View.Region, text}
				if len(come[t]) != 1 || len(gone[t]) != 1 || gone[t][0].stack == r.stack || len(diags) == mostProposed ||
					!diff.Conclusive(rank, gone[t][0].deployed, r.change.DeletionPolicy, r.change.UpdateReplacePolicy) {
					continue
				}
				diags = append(diags, diag.Diagnostic{
					Severity: diag.Warning, Stack: r.stack, LogicalID: r.id, Summary: r.id + " looks like " + gone[t][0].id + " of stack " + gone[t][0].stack,
					Detail: "a deploy creates the one and deletes the other", Next: "If it has moved, run `slipway refactor` first: that keeps the resource.",
				})
				break
			}
		}
	}
	return diags
}
