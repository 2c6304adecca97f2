package imports

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/resource/livemodel"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// subject returns the resource as its template declares it, for a comparison with a live one. Both have their secrets in plaintext.
func (q *Search) subject(f *found) drift.Subject {
	declared := &state.Resource{ResourceType: q.Type.Name, PhysicalID: f.PhysicalID, ProvisionedBy: string(q.Route), Properties: q.Properties}
	return drift.Subject{Resource: declared}.Extended(q.Type)
}

// reconcile changes an entry where the live resource differs from the template, so that the next deploy sends those properties. It returns
// their names. A create-only property gets only a warning here: refuseReplacement has found no contradiction in it, and a service's own
// spelling of a value must not cause a replacement.
func (q *Search) reconcile(r *state.Resource, f *found) (differing []string) {
	if f.Properties == nil {
		return nil
	}
	c := q.subject(f).CompareDeclared(f.Properties)
	overwritten := q.setExtraAside(r, f, c)
	for _, name := range slices.Sorted(maps.Keys(q.Properties)) {
		if !q.mayDiffer(c, name) {
			continue
		}
		if q.CreateOnly(name) {
			q.warn("Properties."+name, "AWS reports another "+name+" than the template has", "it can't be updated, so it is taken to be the same")
			continue
		}
		var previous any
		if overwritten[name] != nil {
			if !q.HasSecret(name) {
				previous = overwritten[name]
			}
			previous = q.withWriteOnly([]string{name}, previous, r.Properties[name])
		}
		r.Properties[name] = previous
		if previous == nil {
			delete(r.Properties, name)
		}
		differing = append(differing, name)
	}
	return differing
}

// mayDiffer reports whether the next deploy has to send a property. A value that may be AWS's spelling or can't be compared is sent too,
// unless that could reset a password.
func (q *Search) mayDiffer(c drift.Comparison, name string) bool {
	if slices.ContainsFunc(c.Gaps, func(g drift.Gap) bool { return g.Property == name && g.NotReturned }) {
		return !q.maybeSecret(name) || !slices.Contains(physical.Unreadable(q.Type, q.Properties), name)
	}
	unresolved := secret.HasReference(livemodel.Without(q.Properties[name], []string{name}, q.Type.IsWriteOnly))
	return unresolved || c.Has(name, drift.Respelled, drift.Missing, drift.Different)
}

// setExtraAside takes the list items and the keys that only AWS has out of an entry's baseline, so that they are drift, and records the
// paths of the lists. It returns the redacted live properties as an update would overwrite them.
func (q *Search) setExtraAside(r *state.Resource, f *found, c drift.Comparison) (overwritten map[string]any) {
	baseline, _ := q.subject(f).WithoutAdditions(f.Properties)
	overwritten = maps.Clone(f.Properties)
	var paths []string
	for name, extra := range c.Extra {
		if slices.Contains(q.want.Unknown, name) {
			continue
		}
		paths = append(paths, extra.Paths...)
		if !q.HasSecret(name) {
			overwritten[name] = extra.Overwritten
		}
	}
	drift.SetExtraPaths(r, collections.SortUnique(paths))
	q.setBaseline(r, f, baseline)
	overwritten, _ = q.masked(r, &found{Properties: overwritten})
	return overwritten
}

// withWriteOnly adds the write-only fields of a recorded object to a live one, so that an update does not take them for new. Lists are sent
// as a whole, and stay as they are.
func (q *Search) withWriteOnly(path []string, live, recorded any) any {
	if q.Type.IsWriteOnly(path) {
		return recorded
	}
	declared, _ := recorded.(map[string]any)
	fields, isObject := live.(map[string]any)
	if !isObject && live != nil {
		return live
	}
	for name, field := range declared {
		if v := q.withWriteOnly(livemodel.Below(path, name), fields[name], field); v != nil {
			fields = collections.Merge(fields, map[string]any{name: v})
			live = fields
		}
	}
	return live
}
