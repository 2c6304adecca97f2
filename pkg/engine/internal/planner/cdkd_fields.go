package planner

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// These rules judge the fields with which cdkd marks its unfinished work.

// checkUnfinishedRollback refuses a state that has an access key both in use and among the old resources. cdkd saves that before it rolls
// a rotation back, so it is not known which key the readers have.
func (c *planning) checkUnfinishedRollback() (diags diag.Diagnostics) {
	for _, held := range c.working.Held() {
		if physical.SameID(held.Resource, c.working.Record.Resources[held.LogicalID]) {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, LogicalID: held.LogicalID, Summary: "cdkd has not finished the rollback of " + held.LogicalID,
				Detail: "the state marks the key that is in use with " + state.HeldKey + ", which Slipway can't honour",
				Next:   "Run cdkd rollback again.",
			})
		}
	}
	return diags
}

// checkHeldCredentials warns of each access key that cdkd has kept for its readers, and refuses to delete a resource that the key needs.
func (c *planning) checkHeldCredentials(ctx context.Context) (diags diag.Diagnostics, _ error) {
	deleted := c.certainDeletes()
	for _, held := range c.working.Held() {
		if live, err := c.Live.Probe(ctx, c.stack.StackRef, held.Resource); err == nil && !live.Exists {
			continue
		}

		d := diag.Diagnostic{
			Severity: diag.Warning, LogicalID: held.LogicalID, Summary: "an earlier access key of " + held.LogicalID + " may still be in use",
			Detail: "a rollback by cdkd has kept it, and has marked it with " + state.HeldKey,
		}
		if at := slices.IndexFunc(held.Resource.Dependencies, func(id string) bool { return deleted[id] }); at >= 0 {
			d.Severity = diag.Error
			d.Detail += ". This plan deletes " + held.Resource.Dependencies[at] + ", on which the key depends"
		}
		release := addrs.RemoveCommand(c.stack.StackRef, held.Resource.PhysicalID)
		diags = append(diags, d.WithNext("Delete the key in IAM once nothing uses it. To stop tracking it, run ", release, "."))
	}
	return diags, ctx.Err()
}

// checkUnsettledDeletes refuses to deploy over an interrupted destroy of cdkd, if the state still has resources that it has deleted and
// that the template needs. The plan would count them as unchanged.
func (c *comparison) checkUnsettledDeletes(ctx context.Context) (diag.Diagnostics, error) {
	rec := c.working.Record
	if !rec.Extensions.UnsettledDeletes.Exists() {
		return nil, nil
	}

	suspects := rec.Extensions.UnsettledDeletes.Get().InFlight
	var ids []string
	var reads []*liveRead
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		r := rec.Resources[id]
		isSuspect := suspects == nil || slices.Contains(suspects, id)
		if isSuspect && c.template.Live(id, c.facts.Conditions) && c.template.Resources[id] != nil && !workingstate.IsNested(r) {
			ids = append(ids, id)
			reads = append(reads, &liveRead{resource: r, properties: []string{"Tags"}, skipTags: true})
		}
	}
	c.readLive(ctx, reads)

	var gone, unread []string
	for i, read := range reads {
		switch {
		case provider.IsNotFound(read.err):
			gone = append(gone, ids[i])
		case read.err != nil && !provider.IsUnsupported(read.err):
			unread = append(unread, ids[i])
		}
	}

	d := diag.Diagnostic{Severity: diag.Error, Summary: "the state has the field destroyUnsettled, because cdkd was interrupted while it deleted resources"}
	switch {
	case len(gone) > 0:
		d.Detail = "the state still has these, which are gone: " + strings.Join(gone, ", ")
		d = d.WithNext("Run ", addrs.RemoveCommand(c.stack.StackRef, gone...), ", so that the next deploy creates them again.")
	case len(unread) > 0:
		d.Detail = "these may be gone, and could not be read: " + texts.FirstFew(unread, 5)
		d.Next = "Deploy with a role that may read them, or deploy once with cdkd."
	default:
		return nil, ctx.Err()
	}
	return diag.Diagnostics{d}, ctx.Err()
}
