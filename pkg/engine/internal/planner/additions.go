package planner

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/resource/schemacache"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
)

// This file plans for what only an extended schema has. Package schemacache calls that an addition.

// unhandledAdditions names the additions that the change of a resource sends or removes. before may be nil.
func unhandledAdditions(types schema.Registered, typeName string, before *state.Resource, desired map[string]any) []string {
	if before == nil || before.ResourceType != typeName {
		return schemacache.Unhandled(types[typeName], desired)
	}
	return schemacache.Unhandled(types[typeName], desired, before.Properties)
}

// withNewAttributes adds the resources that need an update without changes, because the template reads an addition that their entries lack.
func (c *comparison) withNewAttributes(again map[string]bool) map[string]bool {
	if len(c.facts.Types) == 0 {
		return again
	}
	for id, wanted := range wantedAttributes(c.template, c.deps) {
		if r := workingstate.Entry(c.working.Persisted, id); r != nil && workingstate.LacksAttributes(c.facts.Types[r.ResourceType], r, wanted) {
			again[id] = true
		}
	}
	return again
}

// checkNewAttributes refuses the attributes that neither a resource's SDK provider nor Cloud Control can read.
func (c routedChange) checkNewAttributes() diag.Diagnostics {
	t := c.facts.Types[c.change.Type]
	if t == nil || t.Provisionable || c.via != provider.RouteSDK {
		return nil
	}
	names := schemacache.Attributes(t, wantedAttributes(c.template, c.deps)[c.change.LogicalID])
	if len(names) == 0 {
		return nil
	}
	next := "Upgrade Slipway."
	if ownstack.Eligible(t.Name) {
		next = "Upgrade Slipway, or pass --cloudformation " + t.Name + " for a resource that does not exist yet."
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Summary: "Slipway can't read " + strings.Join(names, ", ") + " of " + t.Name,
		Detail: "the attribute is newer than Slipway's schemas of " + schemacache.Date() + ", and Cloud Control does not support the type",
		Next:   next,
	}}
}

// coverReplay extends the schemas for the resources that a rollback changes, as they are and as they will be.
func (c *planning) coverReplay(ctx context.Context, types schema.Registered, replay plan.Replay) diag.Diagnostics {
	var entries []*state.Resource
	for _, key := range slices.Sorted(maps.Keys(replay.Undone)) {
		undone := replay.Undone[key]
		attempted := &state.Resource{ResourceType: undone.Type, Properties: undone.Attempted}
		entries = append(entries, undone.Before, attempted, workingstate.Entry(c.working.Record, undone.LogicalID))
	}
	entries = slices.DeleteFunc(entries, func(r *state.Resource) bool { return r == nil })
	return c.Facts.Schemas(c.req, c.stack.StackRef, types).Cover(ctx, entries)
}
