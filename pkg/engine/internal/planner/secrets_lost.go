package planner

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// recoverDigests compares the secrets whose digests are lost with the live values. An equal one gets its digest back, so the comparison
// finds it unchanged. Every other one counts as changed, and c.unproven lists those for which that is only a guess.
func (c *comparison) recoverDigests(ctx context.Context) error {
	ws := c.working
	lost, err := c.facts.Places(c.Sealing, c.stack, c.template, ws.Masked).Lost(ctx, ws.Persisted)
	if len(lost) == 0 {
		return err
	}

	var reads []*liveRead
	readOf := map[string]*liveRead{}
	for _, place := range lost {
		if readOf[place.LogicalID] == nil {
			readOf[place.LogicalID] = &liveRead{resource: ws.Persisted.Resources[place.LogicalID]}
			reads = append(reads, readOf[place.LogicalID])
		}
		read := readOf[place.LogicalID]
		read.properties = append(read.properties, place.Path[0])
	}
	c.readLive(ctx, reads)

	recovered := &secrets.Concealment{Digests: map[string]string{}}
	for _, place := range lost {
		live := readOf[place.LogicalID].found.Properties
		switch {
		case place.IsIn(live):
			recovered.Digests[secrets.PlaceKey(place.LogicalID, place.Path)] = place.Digest
		case !place.DiffersFrom(live):
			c.unproven = append(c.unproven, place)
		}
	}

	if len(recovered.Digests) > 0 {
		c.plan.file.Recovered = recovered
		c.edit(recovered.Apply)
	}
	return ctx.Err()
}

// checkUnprovenReplacements refuses to replace a resource only because of secrets that may not have changed.
func (c *comparison) checkUnprovenReplacements() (diags diag.Diagnostics) {
	for _, change := range c.result.Changes {
		id := change.LogicalID
		if _, requested := c.in.Recreate[id]; requested || change.OldType != "" {
			continue
		}

		if path := c.unprovenCause(change); path != "" {
			address := ResourceAddress(c.stack.Name, id)
			root := addrs.Outermost(c.stack.StackRef)
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, LogicalID: id, Path: "Properties." + path,
				Summary: "it is not known whether the secret in " + path + " has changed, and a change replaces " + id,
				Detail:  "the state was changed outside Slipway, and a read of the resource does not show the value",
			}.WithNext(
				"If the value is the same, run ", diag.Slipway("orphan").On(root).With(address), " and then ",
				tasks.ImportCommand(c.stack.StackRef, tasks.Finding{LogicalID: id, PhysicalID: c.working.Persisted.Resources[id].PhysicalID}),
				" with the same parameters. Both leave the resource as it is. If the value has changed, pass --recreate "+address+".",
			))
		}
	}
	return diags
}

// unprovenCause returns the path of an unproven secret that may replace a resource. It returns "" if there is none, or if another change
// is certain to replace the resource anyway.
func (c *comparison) unprovenCause(change diff.Change) (path string) {
	if change.Action != diff.ActionReplace && !change.MayReplace {
		return ""
	}

	for _, pc := range change.Changes {
		isUnproven := slices.ContainsFunc(c.unproven, func(place secrets.LostPlace) bool {
			at := strings.Join(place.Path, ".")
			return place.LogicalID == change.LogicalID && (strings.HasPrefix(at+".", pc.Path+".") || strings.HasPrefix(pc.Path, at+"."))
		})
		switch {
		case isUnproven && pc.Replacement != schema.ReplaceNever:
			path = pc.Path
		case pc.Replacement == schema.ReplaceAlways && !pc.Unknown:
			return ""
		}
	}
	return path
}
