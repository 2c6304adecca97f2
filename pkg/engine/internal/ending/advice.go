package ending

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file names the way out of the two failures that every further deploy would repeat: a resource that somebody has deleted, and a
// delete that can't succeed.

// maxNamed limits the resources in the summary of a diagnostic. Its command has all of them.
const maxNamed = 5

// adviseOnFailures adds that advice to a run that has not succeeded.
func (c *closing) adviseOnFailures(ctx context.Context) error {
	if c.result != runlog.ResultSucceeded {
		c.reportDeleted(ctx)
		c.warnOfFailedDeletes()
	}
	return nil
}

// failedOperations returns the failed operations on resources, the earliest first. A nested stack's own run gives the advice for it.
func failedOperations(ops map[string]runlog.Op) (failed []runlog.Op) {
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		op := ops[id]
		hasFailed := (op.Status == runlog.OpFailed && op.Error != nil && !runstore.Stopped(op)) || leftByProvider(op)
		if hasFailed && !resourcetype.IsStack(op.Type) {
			failed = append(failed, op)
		}
	}
	slices.SortStableFunc(failed, func(a, b runlog.Op) int { return a.FinishedAt.Compare(b.FinishedAt) })
	return failed
}

// leftByProvider reports whether a provider has skipped a delete, as it does if a custom resource's handler fails. An operation that the
// scheduler skips has no entry.
func leftByProvider(op runlog.Op) bool {
	return op.Status == runlog.OpSkipped && op.Action == plan.ActionDelete && op.Code == "" && !op.Before.IsZero()
}

// reportDeleted adds an error if a write has failed, and its resource or one of its dependencies no longer exists.
func (c *closing) reportDeleted(ctx context.Context) {
	otherCauses := []provider.Kind{provider.KindAlreadyExists, provider.KindThrottled, provider.KindUnavailable}
	failed := slices.DeleteFunc(failedOperations(c.ops), func(op runlog.Op) bool {
		return op.Action == plan.ActionDelete || slices.Contains(otherCauses, op.Error.Kind)
	})
	if len(failed) == 0 {
		return
	}
	suspectsOf := func(op runlog.Op) []string {
		return append([]string{op.LogicalID}, c.file.Dependencies[op.LogicalID]...)
	}
	var suspects []string
	for _, op := range failed {
		suspects = append(suspects, suspectsOf(op)...)
	}
	deleted := c.Live.FindDeleted(ctx, c.header.Stack, olderResources(c.ws.Record, c.ops), c.file.Facts.Types, suspects)
	ids := collections.Map(deleted, func(f tasks.Finding) string { return f.LogicalID })
	first := slices.IndexFunc(failed, func(op runlog.Op) bool {
		return slices.ContainsFunc(suspectsOf(op), func(id string) bool { return slices.Contains(ids, id) })
	})
	if first < 0 {
		return
	}
	c.report(diag.Diagnostic{
		Severity: diag.Error, Code: codes.ResourceDeleted, Stack: c.header.Stack.Name, LogicalID: failed[first].LogicalID,
		Summary: "AWS no longer has " + texts.FirstFew(ids, maxNamed), Detail: "the state still lists what was deleted outside Slipway, so no deploy creates it",
	}.WithNext(tasks.AdviceForDeleted(c.header.Stack, deleted...)))
}

// olderResources returns the resources of a state without those that the run has created, which a read may not find yet.
func olderResources(rec *state.Record, ops map[string]runlog.Op) map[string]*state.Resource {
	resources := maps.Clone(rec.Resources)
	for _, op := range ops {
		creates := op.Action == plan.ActionCreate || op.Action == plan.ActionReplace
		if r := resources[op.LogicalID]; r != nil && creates && runstore.TookEffect(op) && op.PhysicalID == r.PhysicalID {
			delete(resources, op.LogicalID)
		}
	}
	return resources
}

// warnOfFailedDeletes adds one warning with the command that releases every resource whose delete has failed.
func (c *closing) warnOfFailedDeletes() {
	var ids, names []string
	for _, op := range failedOperations(c.ops) {
		if op.Action != plan.ActionDelete {
			continue
		}
		if name := releaseName(op, c.ws); name != "" {
			ids = append(ids, op.LogicalID)
			names = append(names, name)
		}
	}
	if len(ids) == 0 {
		return
	}
	c.report(diag.Diagnostic{
		Severity: diag.Warning, Code: codes.DeleteFailed, Stack: c.header.Stack.Name, LogicalID: ids[0],
		Summary: "the stack keeps what could not be deleted: " + texts.FirstFew(collections.SortUnique(ids), maxNamed),
	}.WithNext("Correct the cause, and run the command again. If a delete can't succeed, first run ",
		addrs.RemoveCommand(c.header.Stack, collections.SortUnique(names)...), ", which leaves the resource in AWS."))
}

// releaseName returns the name by which `slipway state rm` finds the resource of a failed delete. It returns "" if the delete belongs to a
// replacement that is still to be made or rolled back.
func releaseName(op runlog.Op, ws *workingstate.State) string {
	role := op.Role()
	unused := slices.ContainsFunc(ws.Unused(op.PhysicalID), func(o state.Orphan) bool { return o.LogicalID == op.LogicalID })
	hasOld := slices.ContainsFunc(ws.Cleanup, func(old state.OldHalf) bool { return old.LogicalID == op.LogicalID })
	switch {
	case role.Old && unused:
		return op.PhysicalID
	case role.Old, role.Undo && hasOld, op.OpID == operation.FirstID(op.LogicalID), ws.Record.Resources[op.LogicalID] == nil:
		return ""
	}
	return op.LogicalID
}
