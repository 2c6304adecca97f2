package conformance

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// checkLevels plans an update that writes the template's value over each change that was made outside it. The plan must reach the levels
// that it would reach had a deploy made the change. That also holds once the change is accepted.
func (a *audit) checkLevels(outside createdResource) error {
	live, err := a.read(outside.id, outside.properties)
	if err != nil {
		return err
	}
	declared := a.entry.Properties
	drifted := drift.Subject{Resource: a.entry}
	found, _ := drifted.Compare(live)
	accepted := drift.Subject{Resource: drifted.Accepted(live, drift.Properties(found))}
	for _, name := range slices.Sorted(maps.Keys(a.c.Change)) {
		written := drifted.Written(drift.Write{Changed: []string{name}, Desired: declared, Route: provider.RouteSDK})
		if !slices.Contains(written, name) || !slices.Contains(drift.Properties(found), name) {
			continue // Another law is about the drift that a check misses.
		}
		wantLoss, wantAccess := a.levels(with(declared, name, a.c.Change[name]), nil)
		for _, s := range []drift.Subject{drifted, accepted} {
			if loss, access := a.levels(declared, s.Outside([]string{name}, live)); (wantLoss && !loss) || (wantAccess && !access) {
				a.violates(levelsReached, name, "its plan has a loss: %t, and broadens access: %t", loss, access)
			}
		}
	}
	return nil
}

// levels plans the update from some recorded properties to those of the entry. outside has the values that it overwrites.
func (a *audit) levels(recorded, outside map[string]any) (loss, access bool) {
	const id = "Resource"
	t, _ := schema.Lookup(a.c.Type)
	desired := map[string]map[string]any{id: a.entry.Properties}
	rec := &state.Record{Resources: map[string]*state.Resource{id: {ResourceType: a.c.Type, Properties: recorded}}}
	live := drift.Overlay(recorded, outside)
	o := diff.Overwrite{Schema: t, Recorded: recorded, Desired: desired[id], Outside: live, Live: live, Sent: desired[id]}
	c := diff.Change{LogicalID: id, Type: a.c.Type, Action: diff.ActionUpdate}
	_, c.Changes = diff.Reassess(t, a.c.Type, recorded, desired[id])
	changes := []diff.Change{c}
	broadened, _ := diff.LiveAccess(map[string]diff.Overwrite{id: o}, changes, rec, desired, nil, func(id string) string { return id })
	return len(o.Mark(c).Losses()) > 0, len(broadened)+len(diff.Broadened(changes, rec, desired)) > 0
}
