package workingstate

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// AWS deletes some resources only after their lists are empty, such as the policies of a role or the targets of a rule. If such a delete
// fails, the resource may exist without them.

// noteStripped unsettles the lists of a resource whose delete has failed, so that a deploy that wants it again compares them with AWS.
// It is idempotent. deleted may be nil.
func (ws *State) noteStripped(op runlog.Op, deleted *state.Resource) {
	if op.Action != plan.ActionDelete || op.NoEffect || deleted == nil {
		return
	}

	if r := ws.Record.Resources[op.LogicalID]; physical.SameID(r, deleted) {
		if entry, changed := withUnsettledLists(r); changed {
			ws.Record.Resources[op.LogicalID] = entry
			ws.Changed = true
		}
	}
	for i, old := range ws.Cleanup {
		if !physical.SameID(old.Resource, deleted) {
			continue
		}
		if entry, changed := withUnsettledLists(old.Resource); changed {
			ws.Cleanup[i].Resource = entry
			ws.CleanupChanged = true
		}
	}
}

// withUnsettledLists returns a copy of an entry in which each list is unsettled that an update can send without another effect. It leaves
// out stateful resources, whose deletes are often refused and whose updates may take long.
func withUnsettledLists(r *state.Resource) (_ *state.Resource, changed bool) {
	t, known := schema.Lookup(r.ResourceType)
	if !known || provider.IsCustom(r.ResourceType) || diff.Stateful(r) {
		return r, false
	}

	var names []string
	for name, value := range r.Properties {
		items, _ := value.([]any)
		canSend := len(items) > 0 && name != "Tags"
		jsonvalue.Walk(value, []string{name}, func(path []string, _ any) {
			canSend = canSend && !t.IsWriteOnly(path) && t.Replacement(path) == schema.ReplaceNever
		})
		if canSend && !slices.Contains(r.UnsettledProperties, name) {
			names = append(names, name)
		}
	}

	entry := *r
	entry.UnsettledProperties = collections.SortUnique(slices.Concat(r.UnsettledProperties, names))
	return &entry, len(names) > 0
}
