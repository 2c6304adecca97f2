package workingstate

import (
	"context"
	"maps"
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/asset/assetname"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Assets is what a run knows about the assets of its stack. Save derives the sidecar's state.AssetUse from it, and stores that with
// the writes that the run makes anyway.
//
// The zero value is safe. A save that changes a resource without knowing its assets marks the lists as incomplete, and a resource
// that leaves the state keeps its assets unless the run has deleted it.
type Assets struct {
	// Template lists the assets of each resource of the template, as state.AssetUse does. It is nil unless the run is a deploy.
	Template map[string][]string
	// Deployed says that every create and update of the deploy has succeeded, so the assets of earlier deploys can be dropped.
	Deployed bool
	// RollsBack says that the run only restores resources whose assets are still listed.
	RollsBack bool

	// deleted are the resources that the run has deleted since the last save, and forgotten are the logical IDs that it has retained.
	deleted   map[string][]*state.Resource
	forgotten []string
}

// note records whether an ended operation has deleted or retained a resource.
func (a *Assets) note(op runlog.Op) {
	succeeded := op.Status == runlog.OpSucceeded
	switch {
	case succeeded && op.Action == plan.ActionForget:
		a.forgotten = append(a.forgotten, op.LogicalID)
	case succeeded && op.Action == plan.ActionDelete, op.Stage == retry.StageDeleted:
		before := runstore.Resource(op.Before)
		if a.deleted == nil {
			a.deleted = map[string][]*state.Resource{}
		}
		a.deleted[op.LogicalID] = append(a.deleted[op.LogicalID], before)
	}
}

// assetsToSave returns the lists for the state that is about to be saved. It must be called before the sidecar's Cleanup is replaced.
func (ws *State) assetsToSave() (*state.AssetUse, error) {
	use, err := ws.storedAssets()
	if err != nil {
		return nil, err
	}
	template := ws.Assets.Template
	if template == nil {
		use.Resources = mergeAssets(use.Resources, use.Previous)
		use.Previous = nil
	}
	earlier := use.Resources
	use.Resources = mergeAssets(earlier, template)
	for _, id := range ws.retainedIDs() {
		ws.retainAssets(use, id)
	}
	switch {
	case template == nil:
		use.Incomplete = use.Incomplete || !ws.Assets.RollsBack && ws.propertiesChanged()
	case ws.Assets.Deployed:
		ws.dropEarlierAssets(use, earlier)
	}
	return use, nil
}

// storedAssets returns a copy of the sidecar's lists. They are incomplete if they were not saved with the current state.
func (ws *State) storedAssets() (*state.AssetUse, error) {
	use := &state.AssetUse{}
	if ws.Sidecar.Assets != nil {
		*use = *ws.Sidecar.Assets
	}
	digest, err := ws.persistedDigest()
	if err != nil || ws.Persisted == nil || use.Describes(digest) {
		return use, err
	}
	// The other tool may have retained the resources that it removed.
	for id, names := range use.Resources {
		if ws.Persisted.Resources[id] == nil {
			use.Retained.Names = assetname.Union(use.Retained.Names, names)
		}
	}
	if len(ws.Persisted.Orphans)+len(ws.Sidecar.Retained) > 0 {
		use.Retained.PublishedBefore = max(use.Retained.PublishedBefore, ws.Persisted.LastModified)
	}
	use.StateDigests = []string{digest}
	use.Incomplete = true
	return use, nil
}

// RecordedAssets returns the sidecar's lists of assets by logical ID, or nil unless they are complete and describe the stored state.
func (ws *State) RecordedAssets() map[string][]string {
	use := ws.Sidecar.Assets
	if use == nil || use.Incomplete || len(use.Resources) == 0 || ws.Persisted == nil {
		return nil
	}
	if digest, err := ws.persistedDigest(); err != nil || !use.Describes(digest) {
		return nil
	}
	return use.Resources
}

// retainedIDs returns the logical IDs of the resources that leave the state with this save, and were not deleted.
func (ws *State) retainedIDs() []string {
	ids := slices.Clone(ws.Assets.forgotten)
	pending := map[string][]*state.Resource{}
	for _, old := range ws.Cleanup {
		pending[old.LogicalID] = append(pending[old.LogicalID], old.Resource)
	}
	check := func(id string, r *state.Resource) {
		same := func(other *state.Resource) bool { return other == r || physical.SameID(other, r) }
		if !same(ws.Record.Resources[id]) && !slices.ContainsFunc(pending[id], same) && !slices.ContainsFunc(ws.Assets.deleted[id], same) {
			ids = append(ids, id)
		}
	}
	if ws.Persisted != nil {
		for id, r := range ws.Persisted.Resources {
			check(id, r)
		}
	}
	for _, old := range ws.Sidecar.Cleanup {
		check(old.LogicalID, old.Resource)
	}
	return ids
}

// retainAssets keeps the assets of a resource permanently.
func (ws *State) retainAssets(use *state.AssetUse, id string) {
	use.Retained.Names = assetname.Union(use.Retained.Names, use.Resources[id], use.Resources[""])
	if use.Incomplete && ws.Persisted != nil {
		use.Retained.PublishedBefore = max(use.Retained.PublishedBefore, ws.Persisted.LastModified)
	}
}

// propertiesChanged reports whether the save adds a resource or changes the properties of one.
func (ws *State) propertiesChanged() bool {
	for id, r := range ws.Record.Resources {
		if was := Entry(ws.Persisted, id); was != r && (was == nil || !reflect.DeepEqual(was.Properties, r.Properties)) {
			return true
		}
	}
	return false
}

// dropEarlierAssets reduces the lists to the assets of the template, and those of the resources that await deletion.
func (ws *State) dropEarlierAssets(use *state.AssetUse, earlier map[string][]string) {
	waiting := map[string][]string{}
	for _, old := range ws.Cleanup {
		waiting[old.LogicalID] = earlier[old.LogicalID]
	}
	for id := range ws.Record.Resources {
		if _, inTemplate := ws.Assets.Template[id]; !inTemplate {
			waiting[id] = earlier[id]
		}
	}
	if len(waiting) > 0 {
		waiting[""] = earlier[""]
	} else {
		use.Incomplete = false
	}
	use.Resources = mergeAssets(ws.Assets.Template, waiting)
	dropped := map[string][]string{}
	for id, names := range earlier {
		dropped[id] = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(use.Resources[id], name) })
	}
	if dropped = mergeAssets(dropped); dropped != nil {
		use.Previous = dropped
	}
}

// mergeAssets returns the union of lists by logical ID, without empty lists. It returns nil if all are empty.
func mergeAssets(all ...map[string][]string) map[string][]string {
	merged := map[string][]string{}
	for _, lists := range all {
		for id, names := range lists {
			if len(names) > 0 {
				merged[id] = assetname.Union(merged[id], names)
			}
		}
	}
	if len(merged) == 0 {
		return nil
	}
	return merged
}

// assetsNeedWrite reports whether the lists must be saved even if nothing else has changed. That happens only at the end of a deploy
// that changes no resource, such as the first one after an upgrade.
func (ws *State) assetsNeedWrite(use *state.AssetUse) bool {
	return ws.Assets.Deployed && ws.Assets.Template != nil && ws.Persisted != nil && !reflect.DeepEqual(use, ws.Sidecar.Assets)
}

// SaveRetainedAssets must be called before the state and the sidecar are deleted. It stores the assets of the resources that outlive
// them, which include all that are still in the state. It sends no request if there are none.
func (ws *State) SaveRetainedAssets(ctx context.Context, files stackstate.Writer) error {
	use, err := ws.storedAssets()
	if err != nil {
		return err
	}
	var ids []string
	if ws.Persisted != nil {
		ids = slices.Collect(maps.Keys(ws.Persisted.Resources))
	} else if ws.StateETag != "" { // the state is damaged
		ids = slices.Collect(maps.Keys(use.Resources))
	}
	for _, old := range ws.Cleanup {
		ids = append(ids, old.LogicalID)
	}
	for _, id := range ids {
		ws.retainAssets(use, id)
	}
	if len(use.Retained.Names) == 0 && use.Retained.PublishedBefore == 0 {
		return nil
	}
	return files.SaveRetainedAssets(ctx, use.Retained)
}
