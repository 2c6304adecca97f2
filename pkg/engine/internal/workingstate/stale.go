package workingstate

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/state/resend"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A resource is stale from the moment when a resource that it refers to is recreated, until it has been written again. Every result passes
// through noteStale, in a deploy, a rollback and a recovery. The sidecar keeps what a run leaves stale, and the next deploy plans it.

// loadStale reads Stale from the sidecar. It refuses a damaged value, because nothing else says which resources have lost a link.
func (ws *State) loadStale(files stackstate.Files) error {
	stale, err := ws.Sidecar.Extensions.Stale.Read()
	if err != nil {
		return files.DamagedExtension("stale", "Then check that the resources which refer to a recreated one still work.")
	}
	ws.Stale = collections.Merge(stale)
	return nil
}

// storeStale puts Stale into the sidecar. A custom resource is never written again, so it is kept only for the result of its run.
func (ws *State) storeStale(runID string) {
	for id, stale := range ws.Stale {
		earlier := stale.RunID != "" && stale.RunID != runID
		switch r := ws.Record.Resources[id]; {
		case r == nil, earlier && (provider.IsCustom(r.ResourceType) || len(resend.Referring(r, stale.Names)) == 0):
			delete(ws.Stale, id)
		case stale.RunID == "":
			ws.Stale[id] = state.Stale{Names: stale.Names, RunID: runID}
		}
	}

	ws.Sidecar.Extensions.Stale.SetOrClear(ws.Stale, len(ws.Stale) > 0)
}

// StaleNames returns the names that each stale resource refers to. passed are the names that the parent of a nested stack has recreated.
func (ws *State) StaleNames(passed []string) map[string][]string {
	names := map[string][]string{}
	for id, stale := range ws.Stale {
		names[id] = stale.Names
	}
	if len(passed) == 0 {
		return names
	}
	for id, r := range ws.Record.Resources {
		if len(resend.Referring(r, passed)) > 0 {
			names[id] = slices.Concat(names[id], passed)
		}
	}
	return names
}

// InheritStale marks the resources of a nested stack that refer to what its parent has recreated.
func (ws *State) InheritStale(passed []string) {
	for id, names := range ws.StaleNames(passed) {
		ws.markStale(id, names)
	}
}

// CarryStale marks the resource to if it has moved here from a stale resource of source, which may be the same state.
func (ws *State) CarryStale(source *State, from, to string) {
	ws.markStale(to, source.Stale[from].Names)
}

func (ws *State) markStale(id string, names []string) {
	was := ws.Stale[id].Names
	if all := collections.SortUnique(slices.Concat(was, names)); len(all) > len(was) {
		if ws.Stale == nil {
			ws.Stale = map[string]state.Stale{}
		}
		ws.Stale[id] = state.Stale{Names: all}
		ws.CleanupChanged = true
	}
}

// noteStale updates Stale with an operation that has ended.
func (ws *State) noteStale(op runlog.Op, byID map[string]plan.Operation) {
	planned := byID[op.OpID]
	if op.Role().Old || len(ws.Stale)+len(planned.Readers) == 0 {
		return
	}
	if op.Status == runlog.OpSucceeded {
		if planned.Action == plan.ActionDelete || planned.Action == plan.ActionForget {
			ws.noteRevertedCreate(op, byID[planned.Undoes])
			return
		}
		written := !provider.IsCustom(op.Type) || (!runstore.Unchanged(op) && op.Action != plan.ActionRecord)
		if _, stale := ws.Stale[op.LogicalID]; stale && written && (op.Unsent == nil || !op.Unsent.Retry) {
			delete(ws.Stale, op.LogicalID)
			ws.CleanupChanged = true
		}
	}
	if len(planned.Readers) == 0 {
		return
	}
	names := Recreated(op)
	if len(names) == 0 {
		return
	}
	for id, properties := range planned.Readers {
		if len(properties) == 0 || resend.Through(ws.Record.Resources[id], properties, names) {
			ws.markStale(id, names)
			ws.Urgent = ws.Urgent || op.Status == runlog.OpFailed
		}
	}
}

// noteRevertedCreate forgets the names of a resource that a rollback has removed. If it is created again, that marks its readers anew.
func (ws *State) noteRevertedCreate(op runlog.Op, undone plan.Operation) {
	if ws.Record.Resources[op.LogicalID] != nil {
		return
	}

	names := physical.Names(runstore.Resource(op.Before))
	for id := range undone.Readers {
		stale := ws.Stale[id]
		rest := slices.DeleteFunc(slices.Clone(stale.Names), func(name string) bool { return slices.Contains(names, name) })
		if len(rest) == len(stale.Names) {
			continue
		}
		ws.CleanupChanged = true
		ws.Stale[id] = state.Stale{Names: rest, RunID: stale.RunID}
		if len(rest) == 0 {
			delete(ws.Stale, id)
		}
	}
}

// Recreated returns the names of the resource that an operation has created, if an earlier resource may have had them. For a nested stack,
// it returns those that its outputs refer to.
func Recreated(op runlog.Op) []string {
	creates := op.Action == plan.ActionCreate || op.Action == plan.ActionReplace
	if op.ChildRun != "" || !creates || !runstore.TookEffect(op) || runstore.Unchanged(op) {
		return op.Recreated
	}
	before := runstore.Resource(op.Before)
	after := runstore.Resource(op.After)
	switch {
	case after == nil:
		return nil
	case before == nil:
		return physical.Names(after)
	case op.Stage == retry.StageDeleted || before.PhysicalID == after.PhysicalID:
		return slices.Concat(physical.Names(before), physical.Names(after))
	}
	return nil
}
