package diff

import (
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// MarkBroadening sets Change.Broadens. Its parameters are those of [Broadened].
func MarkBroadening(changes []Change, rec *state.Record, desired map[string]map[string]any) {
	changesExisting := func(c Change) bool { return (c.Action == ActionUpdate || c.Action == ActionReplace) && c.OldType == "" }
	if rec == nil || !slices.ContainsFunc(changes, changesExisting) {
		return
	}

	all := transitionsOf(changes, rec, func(id string) map[string]any { return withoutDrafts(desired[id]) })
	broadens := map[string]map[string]bool{}
	for _, t := range all.list {
		if changesExisting(t.Change) && rec.Resources[t.LogicalID] != nil && len(all.gains(t)) > 0 {
			broadens[t.LogicalID] = all.broadeningProperties(t.Change, rec, withoutDrafts(desired[t.LogicalID]))
		}
	}
	for i, c := range changes {
		if changesExisting(c) {
			changes[i].Broadens = broadens[c.LogicalID]
		}
	}
}

// broadeningProperties judges each changed property of a resource as if it were the only one.
func (all transitions) broadeningProperties(c Change, rec *state.Record, desired map[string]any) (found map[string]bool) {
	c.Action = ActionUpdate // A replacement grants everything again.
	recorded := rec.Resources[c.LogicalID].Properties
	changing := func(names ...string) transition {
		properties := collections.Merge(collections.Omit(recorded, names...))
		for _, name := range names {
			if desired[name] != nil {
				properties[name] = desired[name]
			}
		}
		return transitionsOf([]Change{c}, rec, func(string) map[string]any { return properties }).list[0]
	}

	// A statement with a secret can't be compared, and so is a gain in every update.
	always := all.gains(changing())
	judge := func(names ...string) {
		t := changing(names...)
		known := !slices.ContainsFunc(names, func(name string) bool { return !isPlain(desired[name]) })
		for _, gain := range all.gains(t) {
			if slices.ContainsFunc(always, func(other remainder) bool { return reflect.DeepEqual(other, gain) }) {
				continue
			}
			for _, name := range names {
				found = collections.Merge(found, map[string]bool{name: found[name] || known || t.grantsKnown(gain)})
			}
		}
	}

	for _, name := range c.Properties() {
		judge(name)
	}
	if found == nil { // The properties may broaden access only together.
		judge(c.Properties()...)
	}
	return found
}

// grantsKnown reports whether a gain allows something whatever the unknown values of its property turn out to be. That is never true of a
// lost restriction, because an unknown value may restore it.
func (t transition) grantsKnown(gain remainder) bool {
	e := gain.entry
	if !slices.ContainsFunc(t.after.grants, e.same) || !isPlain([]any{e.kind, e.condition}) {
		return false
	}

	anyKnown := func(terms []string) bool {
		return len(terms) == 0 || slices.ContainsFunc(terms, isLiteral)
	}
	return slices.ContainsFunc(gain.parts, func(p part) bool {
		return !slices.Contains([]bool{anyKnown(p.who), anyKnown(p.actions), anyKnown(p.on), anyKnown(p.targets)}, false)
	})
}

// isPlain reports whether a value has no unknown part, no secret and no dynamic reference.
func isPlain(v any) bool { return isLiteral(readable(v)) }
