package planner

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// repairRedacted reads the resources in whose attributes an earlier release may have redacted public text. The comparison then starts from
// the right values, so the plan shows the outputs and the resources that get them.
func (c *comparison) repairRedacted(ctx context.Context) error {
	ws := c.working
	if ws.Persisted == nil || c.Providers == nil {
		return nil
	}
	file := &c.plan.file
	for _, id := range slices.Sorted(maps.Keys(ws.Persisted.Resources)) {
		r := ws.Persisted.Resources[id]
		names := secrets.CorruptedAttributes(r)
		if len(names) == 0 || c.template.Resources[id] == nil {
			continue
		}
		req := provider.Request{Properties: r.Properties, WantAttributes: names}
		live, err := workingstate.LiveReader{Providers: c.Providers}.Read(ctx, c.stack.StackRef, r, req)
		if err != nil {
			if !provider.IsNotFound(err) && !provider.IsUnsupported(err) {
				c.add(diag.Diagnostics{{
					Severity: diag.Warning, Code: "attribute_not_repaired", LogicalID: id,
					Summary: "the state may have a wrong value for " + strings.Join(names, ", "),
					Detail:  "a part of it was taken for a secret, and the resource could not be read (" + string(provider.KindOf(err)) + ")",
					Next:    "Deploy again with a role that may read the resource.",
				}})
			}
			continue
		}
		if fix := secrets.RepairOf(r, live); len(fix.Attributes) > 0 {
			file.Repairs = collections.Merge(file.Repairs, map[string]secrets.Repair{id: fix})
		}
	}
	if len(file.Repairs) > 0 {
		c.edit(func(ws *workingstate.State) { ApplyRepairs(ws, file.Repairs) })
	}
	return nil
}

// ApplyRepairs stores the corrected attributes that a plan has read. It is idempotent.
func ApplyRepairs(ws *workingstate.State, repairs map[string]secrets.Repair) {
	for id, fix := range repairs {
		if repaired := fix.Apply(ws.Record.Resources[id]); repaired != nil {
			ws.Record.Resources[id] = repaired
			ws.Changed = true
		}
	}
}
