package workingstate

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
)

// PrefixSeparator joins the prefixes of several deployments in request.Passed.Deployment.
const PrefixSeparator = ","

// CodeUnhonoured is the code of the refusal of a file with a field of cdkd that Slipway can't act on.
const CodeUnhonoured = "unhonoured_field"

// Replay plans a rollback from the stack's rollback journal, whichever tool wrote it. It needs no template, and the plan is empty if there
// is no journal. It reverts only the runs whose IDs begin with one of the prefixes in of, and skips obsolete segments.
func (j Journal) Replay(
	ctx context.Context, o request.Options, s addrs.StateAddress, ws *State, types schema.Registered, of []string,
	restorable Restorable, sameSlots SameHiddenSlots,
) (replay plan.Replay, etag string, diags diag.Diagnostics, err error) {
	journal, etag, err := j.States.Of(s).LoadJournal(ctx)
	switch {
	case state.IsNotFound(err):
		journal = &state.Journal{}
	case err != nil:
		return replay, "", nil, err
	}
	of = strings.Split(strings.Join(of, PrefixSeparator), PrefixSeparator)
	journal.Segments = slices.DeleteFunc(journal.Segments, func(seg state.Segment) bool {
		return ws.Obsolete(seg) || !slices.ContainsFunc(of, func(prefix string) bool { return strings.HasPrefix(seg.RunID, prefix) })
	})
	if diags = unknownOrphans(journal, o.Orphans); diags.HasErrors() {
		return replay, "", diags, nil
	}
	if field := journal.UnhonouredField(); field != "" {
		return replay, "", nil, diag.Diagnostics{{
			Severity: diag.Error, Code: CodeUnhonoured, Summary: "the rollback journal has the field " + field + ", which Slipway can't honour",
			Detail: "cdkd has written it to keep its rollback from deleting some resources",
			Next:   "Nothing was changed. Run cdkd rollback, or deploy the app to keep the changes.",
		}}
	}
	if !o.Force && s.Name == state.OutermostStack(s.Name) {
		if diags, err = ws.refuseLateSegments(ctx, j.States.Of(s), journal); err != nil || diags.HasErrors() {
			return replay, "", diags, err
		}
	}
	dropFailedTakeovers(journal)
	ws.dropDisplacedReuses(journal)
	exists, err := j.existingOldResources(ctx, s.StackRef, journal, ws)
	if err != nil {
		return replay, "", nil, err
	}
	overwritten, err := ws.overwrittenInHiddenSlots(journal, sameSlots)
	if err != nil {
		return replay, "", nil, err
	}
	secrets, err := ws.secretsForReplay(journal, restorable)
	if err != nil {
		return replay, "", nil, err
	}

	lives := func(old *state.Resource) bool { return exists(old) && !overwritten[old] }
	replay = plan.BuildReplay(plan.ReplayInput{
		Journal: journal, Record: ws.Persisted, Leftovers: ws.leftoversForReplay(), Reused: ws.reusedIn(journal), Lives: lives, Secrets: secrets,
		SameSecrets: ws.sameSecrets(journal), RevertFailed: o.RevertFailed, Force: o.Force, Orphans: o.Orphans, Types: types,
	})
	ws.markRevertedFailures(replay, journal)
	return replay, etag, replayWarnings(replay), mergeOverwritten(replay, journal)
}

// leftoversForReplay is Leftovers, and marks the stores that only wait for their release.
func (ws *State) leftoversForReplay() []plan.Leftover {
	list := ws.Leftovers()
	for i, old := range ws.Cleanup {
		list[i].Retain = old.Retained
	}
	return list
}

// unknownOrphans rejects each logical ID of --orphan that is not in the journal.
func unknownOrphans(j *state.Journal, orphans []string) diag.Diagnostics {
	var diags diag.Diagnostics
	for _, id := range orphans {
		known := slices.ContainsFunc(j.Segments, func(seg state.Segment) bool {
			return slices.ContainsFunc(seg.Operations, func(op state.CompletedOperation) bool { return op.LogicalID == id }) ||
				slices.ContainsFunc(seg.FailedOperations, func(op state.FailedOperation) bool { return op.LogicalID == id })
		})
		if !known {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, Code: "resource_not_found", Summary: "the rollback journal says nothing of " + id,
				Detail: "--orphan names what the rollback is to leave as it is", Next: "Name the resource by its logical ID, or leave --orphan out.",
			})
		}
	}
	return diags
}

// existingOldResources finds out which of the old resources of replacements still exist. A resource that can't be read is assumed to exist
// if nothing should have deleted it, which means that it awaits cleanup or is retained.
func (j Journal) existingOldResources(ctx context.Context, ref addrs.StackRef, journal *state.Journal, ws *State) (func(*state.Resource) bool, error) {
	key := func(r *state.Resource) string { return r.ResourceType + " " + r.PhysicalID }
	lives := map[string]bool{}
	retained := retainedOldResources(journal, ws.Record)
	for _, old := range plan.OldHalves(journal) {
		found, err := j.Live.Probe(ctx, ref, old)
		if err != nil {
			return nil, err
		}
		lives[key(old)] = found.Exists && (!found.Unreadable || retained[old] ||
			slices.ContainsFunc(ws.Cleanup, func(h state.OldHalf) bool { return physical.SameID(h.Resource, old) }))
	}
	return func(r *state.Resource) bool { return lives[key(r)] }, nil
}

// SameHiddenSlots reports whether a NoEcho value hides the slots of an earlier entry of a logical ID, and its current entry has the same.
type SameHiddenSlots func(logicalID string, was *state.Resource) (bool, error)

// overwrittenInHiddenSlots returns the earlier entries of a journal whose hidden slot a replacement has taken. Such a resource is gone, even
// if a read of its ID finds the replacement.
func (ws *State) overwrittenInHiddenSlots(journal *state.Journal, sameSlots SameHiddenSlots) (map[*state.Resource]bool, error) {
	overwritten := map[*state.Resource]bool{}
	for _, seg := range journal.Segments {
		for _, op := range seg.Operations {
			was := op.PreviousState
			if was == nil || physical.SameID(was, ws.Record.Resources[op.LogicalID]) {
				continue
			}

			same, err := sameSlots(op.LogicalID, was)
			if err != nil {
				return nil, err
			}
			overwritten[was] = same
		}
	}
	return overwritten, nil
}

// retainedOldResources reports for each earlier entry in a journal whether a replacement has retained it. The UpdateReplacePolicy of the
// entry that followed it decides that.
func retainedOldResources(journal *state.Journal, rec *state.Record) map[*state.Resource]bool {
	retained := map[*state.Resource]bool{}
	following := maps.Clone(rec.Resources)
	for _, seg := range slices.Backward(journal.Segments) {
		for _, op := range slices.Backward(seg.Operations) {
			if next := following[op.LogicalID]; next != nil {
				retained[op.PreviousState] = next.UpdateReplacePolicy == "Retain"
			}
			following[op.LogicalID] = op.PreviousState
		}
	}
	return retained
}

// replayWarnings returns warnings for what a replay can't restore.
func replayWarnings(r plan.Replay) diag.Diagnostics {
	var diags diag.Diagnostics
	for _, i := range r.Plan.Irreversible {
		diags = append(diags, IrreversibleWarning(i))
	}
	for _, id := range slices.Sorted(maps.Keys(r.Undone)) {
		undone := r.Undone[id]
		if undone.Action == plan.ActionUpdate {
			undone.Before = restore.WithoutVersionedValue(undone.Before)
		}
		if path := plan.Unrestorable(undone.Before); path != "" && undone.Secrets == nil && sends(r.Plan, id) {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Warning, Code: "rollback_incomplete", LogicalID: undone.LogicalID, Path: "Properties." + path,
				Summary: undone.LogicalID + " can't be restored: the value that a property had is a secret and is not kept",
				Next:    "Deploy again with the value, or pass --force to leave the resource as it is.",
			})
		}
	}
	return diags
}

// sends reports whether the rollback of a journal entry needs the earlier values of the properties.
func sends(p plan.Plan, id string) bool {
	return slices.ContainsFunc(p.Operations, func(op plan.Operation) bool {
		return op.Undoes == id && op.Action != plan.ActionDelete && op.Action != plan.ActionForget && op.Action != plan.ActionRecord
	})
}
