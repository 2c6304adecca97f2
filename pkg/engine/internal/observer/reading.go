package observer

import (
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/driftrecord"
)

// ReadingOf returns what some observations add to the record of a stack's drift. rec is the state that they were compared with.
func ReadingOf(stack addrs.StackRef, rec *state.Record, seen []Observation) driftrecord.Reading {
	reading := driftrecord.Reading{Stack: stack, Entries: rec.Resources, Compared: map[string][]string{}}
	for _, o := range seen {
		if o.Failed || o.locked {
			reading.Unread = append(reading.Unread, o.LogicalID)
		}
		if o.Status == tasks.Unchecked {
			continue
		}

		reading.Compared[o.LogicalID] = collections.Map(o.Gaps, func(g drift.Gap) string { return g.Property })
		if o.Status == tasks.Modified || o.Status == tasks.Deleted {
			reading.Found = append(reading.Found, driftrecord.Finding{
				Address:       driftrecord.Address{Stack: stack.Name, LogicalID: o.LogicalID},
				ConstructPath: o.Subject.ConstructPath(), Type: o.Type, PhysicalID: o.PhysicalID,
				Deleted: o.Status == tasks.Deleted, Properties: drift.Properties(o.Differences),
			})
		}
	}
	return reading
}
