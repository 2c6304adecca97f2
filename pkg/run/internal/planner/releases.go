package planner

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/internal/core/planrisk"
	"github.com/slipway-cdk/slipway/internal/model/codes"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/crossstack"
	"github.com/slipway-cdk/slipway/pkg/run/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// A stack releases a retained store when it stops tracking it. Like a delete, that waits for the deploy's cleanup and for the readers in
// other stacks, so that an earlier template gets the store back while the app may use it. Until then the store is on the sidecar's cleanup
// list as state.OldHalf.Retained. It is never deleted from there, and it has no owner, so another stack may import it.

// Release is a retained store that a deploy releases in its own cleanup, if it has replaced it. That needs no operation, and is saved
// with the deploy's last results.
type Release struct {
	LogicalID  string `json:"logicalId"`
	Type       string `json:"type"`
	PhysicalID string `json:"physicalId"`
}

// releasesStore reports whether a change takes a store out of use and leaves it in AWS, or may do so.
func releasesStore(c diff.Change) bool {
	leaves := c.Action == diff.ActionDelete || c.Action == diff.ActionReplace || c.MayReplace
	return leaves && !mayDelete(c) && !c.DeleteFirst && c.OldType == "" && c.HeldBy == "" && planrisk.IsStore(c.Type)
}

// planReleases decides which retained stores go on the cleanup list, and which of them this deploy releases from there.
func (c *comparison) planReleases(importers []resolver.ExportUser) {
	file := &c.plan.file
	for _, change := range c.result.Changes {
		i := slices.IndexFunc(file.Plan.Operations, func(op plan.Operation) bool { return op.ID == change.LogicalID })
		if i < 0 || !releasesStore(change) {
			continue
		}

		path := crossstack.Path(c.stack.Name, change.LogicalID)
		read := c.req.DeferCleanup || slices.ContainsFunc(importers, func(u resolver.ExportUser) bool { return u.Export.Protects(path) })
		replaced := change.Action != diff.ActionDelete // A removed store stays in the state until the cleanup.
		file.Plan.Operations[i].TracksRetained = read || replaced
		if replaced && !read {
			file.Releases = append(file.Releases, Release{LogicalID: change.LogicalID, Type: change.Type, PhysicalID: c.plan.physicalID(change)})
		}
	}
}

// ReleaseStores takes the stores that a deploy has replaced off the cleanup list, unless a create or an update has failed. It must be
// called only at the end of a run that was neither cancelled nor rolled back.
func (f File) ReleaseStores(ws *workingstate.State, ops map[string]runlog.Op) {
	failed := slices.ContainsFunc(f.Plan.Operations, func(op plan.Operation) bool {
		return op.Phase == plan.PhaseForward && ops[op.ID].Status != runlog.OpSucceeded
	})
	if failed {
		return
	}

	for _, old := range slices.Clone(ws.Cleanup) {
		listed := Release{LogicalID: old.LogicalID, Type: old.Resource.ResourceType, PhysicalID: old.Resource.PhysicalID}
		if old.Retained && slices.Contains(f.Releases, listed) {
			ws.DropCleanup(old.Resource)
		}
	}
}

// holdsReleases reports whether a nested stack's run has replaced a store whose release waits for the parent's cleanup.
func holdsReleases(ctx context.Context, log runstore.Runs, runID string, file File) bool {
	return slices.ContainsFunc(file.HeldReleases, func(r Release) bool {
		op, err := log.Op(ctx, runID, r.LogicalID)
		return err != nil || op.PhysicalID != r.PhysicalID // After an error, the cleanup run finds out.
	})
}

// finishesRelease reports whether an operation releases a store that is on the cleanup list.
func finishesRelease(op plan.Operation) bool {
	return op.Action == plan.ActionForget && plan.RoleOf(op.ID).Old && planrisk.IsStore(op.Type)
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
