package planner

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
)

// A stack releases a retained store when it stops tracking it. Like a delete, that is an operation of the cleanup, and waits for the
// services that have used the store and for the readers in other stacks. An earlier template thus gets the store back while the app may use
// it. Until its release, a replaced store is on the sidecar's cleanup list as state.OldHalf.Retained. It is never deleted from there, and it
// has no owner, so another stack may import it.

// releasesStore reports whether a change takes a store out of use and leaves it in AWS, or may do so.
func releasesStore(c diff.Change) bool {
	leaves := c.Action == diff.ActionDelete || c.Action == diff.ActionReplace || c.MayReplace
	return leaves && !mayDelete(c) && !c.DeleteFirst && c.OldType == "" && c.HeldBy == "" && planrisk.IsStore(c.Type)
}

// planReleases puts the retained stores that may still be in use on the cleanup list, and plans the release of each replaced one.
func (c *comparison) planReleases(importers []resolver.ExportUser) {
	p := &c.plan.file.Plan
	for _, change := range c.result.Changes {
		i := slices.IndexFunc(p.Operations, func(op plan.Operation) bool { return op.ID == change.LogicalID })
		if i < 0 || !releasesStore(change) {
			continue
		}

		path := crossstack.Path(c.stack.Name, change.LogicalID)
		read := c.req.DeferCleanup || slices.ContainsFunc(importers, func(u resolver.ExportUser) bool { return u.Export.Protects(path) })
		replaced := change.Action != diff.ActionDelete // A removed store stays in the state until the cleanup.
		p.Operations[i].TracksRetained = read || replaced
		if replaced {
			c.addRelease(change)
		}
	}
}

// addRelease adds the cleanup operation that releases the store which a change replaces, or may replace.
func (c *comparison) addRelease(change diff.Change) {
	p := &c.plan.file.Plan
	id := operation.OldID(change.LogicalID)
	if slices.ContainsFunc(p.Operations, func(op plan.Operation) bool { return op.ID == id }) { // An earlier run has left an old resource too.
		id = operation.OldID(change.LogicalID + ".0")
	}

	p.Operations = append(p.Operations, plan.Operation{
		ID: id, Kind: plan.KindResource, Action: plan.ActionForget, Phase: plan.PhaseCleanup, Retain: true,
		LogicalID: change.LogicalID, Type: change.Type, PhysicalID: c.plan.physicalID(change), Speculative: change.Speculative || change.MayReplace,
	})
}

// finishesRelease reports whether an operation releases a store that is on the cleanup list.
func finishesRelease(op plan.Operation) bool {
	return op.Action == plan.ActionForget && op.Role().Old && planrisk.IsStore(op.Type)
}

// KeepsData reports whether an app loses data if it gets a new resource of a type in place of the one that it has: a store or a key.
func KeepsData(typeName string) bool {
	return planrisk.IsStore(typeName) || resourcetype.IsEncryptionKey(typeName)
}

// releaseDataLast makes the releases of a destroy's stores and keys wait for every delete that need not follow one of them. If the destroy
// fails or is stopped before that, the stack still has its data, and a deploy of the same app uses it.
func releaseDataLast(p plan.Plan) {
	var releases []string
	for _, op := range p.Operations {
		if op.Action == plan.ActionForget && KeepsData(op.Type) {
			releases = append(releases, op.ID)
		}
	}
	following := p.WithDependents(releases)

	var deletes []string
	for _, op := range p.Operations {
		if op.Action == plan.ActionDelete && !following[op.ID] {
			deletes = append(deletes, op.ID)
		}
	}

	// Only one release waits for the deletes, and each other waits for the one before it, so that the plan grows with the sum of both.
	for i, op := range p.Operations {
		followsRelease := slices.ContainsFunc(op.DependsOn, func(id string) bool { return following[id] })
		if following[op.ID] && !followsRelease && len(deletes) > 0 {
			p.Operations[i].DependsOn = collections.SortUnique(slices.Concat(op.DependsOn, deletes))
			deletes = []string{op.ID}
		}
	}
}

// skipTakenOver keeps a deploy from using a retained store again that has another owner by now.
func (c *comparison) skipTakenOver(ctx context.Context, owners *ownerSearch, adoption *workingstate.OrphanAdoption) error {
	for _, old := range c.working.Cleanup {
		if !old.Retained || !adoption.MaySwap(old.LogicalID, old.Resource, c.replaceable()) {
			continue
		}
		obstacle, err := owners.obstacle(ctx, old.Resource)
		if err != nil {
			return err
		}
		if obstacle != "" {
			adoption.Skip(old.Resource)
			adoption.Diags = append(adoption.Diags, diag.Diagnostic{
				Severity: diag.Warning, Code: codes.ResourceRetained, LogicalID: old.LogicalID,
				Summary: "the retained " + old.Resource.PhysicalID + " is not used again, and the deploy creates an empty resource", Detail: obstacle,
			})
		}
	}
	return nil
}
