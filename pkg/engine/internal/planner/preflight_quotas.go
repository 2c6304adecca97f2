package planner

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// checkQuotas warns of each type whose default quota the plan would exceed. The stack's own deletes don't count, because they run after its
// creates.
func (s *preflight) checkQuotas(ctx context.Context, v plan.StackView) diag.Diagnostics {
	added := map[string][]string{}
	for _, c := range v.Changes {
		if resourcetype.Of(c.Type).Quota > 0 && adds(c) {
			added[c.Type] = append(added[c.Type], c.LogicalID)
		}
	}
	var diags diag.Diagnostics
	for _, typeName := range slices.Sorted(maps.Keys(added)) {
		quota := resourcetype.Of(typeName).Quota
		ids, err := s.list(ctx, v, typeName)
		existing := len(ids) + s.grown[kindOf(v, typeName)]
		more := added[typeName]
		d := diag.Diagnostic{Severity: diag.Warning, Code: "quota_exceeded", LogicalID: more[len(more)-1]}
		switch {
		case existing+len(more) > quota:
			d.Summary = fmt.Sprintf("the default quota of %d %s would be passed", quota, typeName)
			d.Detail = fmt.Sprintf("the account has %d, and the stack creates %d more", existing, len(more))
			d.Next = "See in Service Quotas whether that of account " + v.Account + " is higher."
		case err != nil:
			d.Summary, d.Detail = "it is not known how much is left of the quota of "+typeName, err.Error()
		default:
			continue
		}
		diags = append(diags, d)
	}
	for _, c := range v.Changes {
		switch {
		case adds(c) && (c.Action == diff.ActionCreate || c.Retain):
			s.grown[kindOf(v, c.Type)]++
		case c.Action == diff.ActionDelete && !c.Retain:
			s.grown[kindOf(v, c.Type)]--
		}
	}
	return diags
}
