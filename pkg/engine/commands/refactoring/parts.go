package refactoring

import (
	"maps"
	"path"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// followers finds the resources that move because others do, although no entry pairs them. They are the parts of a resource that has moved,
// and the resources into whose names the CDK writes the path of another construct. A stateful resource never follows.
type followers struct {
	*refactoring
	// was and now have the pairs so far, by their destinations and by their sources. taken has the sources that the round has claimed.
	was, now map[location]location
	taken    map[location]bool
	// parents has the earlier addresses of the constructs around the pairs.
	parents map[constructAt][]moves.Address
	// siblings has the removed resources by their parent construct and type, and dependents has them by each resource that they depend on.
	siblings   map[sibling][]location
	dependents map[location][]location
}

// constructAt is an address in an account and region.
type constructAt struct {
	place   addrs.StackRef
	address moves.Address
}

type sibling struct {
	parent   constructAt
	typeName string
}

func parentOf(a moves.Address) moves.Address {
	a.ID = ""
	if a.Path = path.Dir(a.Path); a.Path == "." {
		a.Path = ""
	}
	return a
}

func (r *refactoring) oldAddress(p location) moves.Address {
	return r.locators[p.place()].Address(p.deployed())
}
func (r *refactoring) newAddress(p location) moves.Address {
	return r.locators[p.place()].Address(r.declared(p))
}

// newFollowers must be called between two drafts.
func (r *refactoring) newFollowers() *followers {
	f := &followers{
		refactoring: r, was: map[location]location{}, now: map[location]location{}, taken: map[location]bool{},
		parents: map[constructAt][]moves.Address{}, siblings: map[sibling][]location{}, dependents: map[location][]location{},
	}
	for to, from := range r.mapped {
		f.note(from, to)
	}
	for to, from := range r.inferred {
		if from.risksData() || !f.hasDerivedName(to) {
			f.note(from, to)
			continue
		}
		// Its own pair must not say where its parent was. It would follow from itself, and so get no entry.
		f.was[to] = from
		f.now[from] = to
	}
	for _, p := range r.departed() {
		if p.risksData() {
			continue
		}
		key := sibling{constructAt{p.place(), parentOf(r.oldAddress(p))}, p.recorded().ResourceType}
		f.siblings[key] = append(f.siblings[key], p)
		for _, id := range p.recorded().Dependencies {
			f.dependents[location{p.stack, id}] = append(f.dependents[location{p.stack, id}], p)
		}
	}
	return f
}

// note adds a pair, and the constructs around it that have moved with it.
func (f *followers) note(from, to location) {
	f.was[to] = from
	f.now[from] = to
	old := f.oldAddress(from)
	now := f.newAddress(to)
	for old.ID == "" && now.ID == "" {
		if at := (constructAt{to.place(), now}); !slices.Contains(f.parents[at], old) {
			f.parents[at] = append(f.parents[at], old)
		}
		if old.Path == "" || now.Path == "" || path.Base(old.Path) != path.Base(now.Path) {
			break
		}
		old, now = parentOf(old), parentOf(now)
	}
}

// find returns the resource that a wanted one follows from. It looks among the parts of other resources only if orPart is true.
func (f *followers) find(to location, orPart bool) (from location, found bool) {
	if len(f.now) == 0 {
		return location{}, false
	}
	if from, found = f.findDerived(to); found || !orPart {
		return from, found
	}
	return f.findPart(to)
}

func (f *followers) hasDerivedName(to location) bool {
	now := f.newAddress(to)
	return moves.HasDerivedName(now, f.locators[to.place()].StackPath(now.Stack))
}

// isFree reports whether a removed resource may become a wanted one.
func (f *followers) isFree(from, to location) bool {
	reserved, paired := f.now[from]
	return !f.taken[from] && (!paired || reserved == to)
}

// findDerived returns the only resource of the same type and parent that refers to the same resources, and that needs no replacement.
func (f *followers) findDerived(to location) (location, bool) {
	want := f.wanted(to)
	if resourcetype.Of(want.Type).HashedLogicalID || !f.hasDerivedName(to) {
		return location{}, false
	}
	var found []location
	parent := parentOf(f.newAddress(to))
	for _, before := range append(slices.Clip(f.parents[constructAt{to.place(), parent}]), parent) {
		for _, from := range f.siblings[sibling{constructAt{to.place(), before}, want.Type}] {
			if f.isFree(from, to) && !slices.Contains(found, from) && f.refersToTheSame(from, to) && f.keepsIdentity(from, to) {
				found = append(found, from)
			}
		}
	}
	if len(found) != 1 {
		return location{}, false
	}
	return found[0], true
}

// refersToTheSame compares the dependencies that share a stack with the resource both before and after the moves. A state lists no others.
func (f *followers) refersToTheSame(from, to location) bool {
	before := map[location]bool{}
	for _, id := range from.recorded().Dependencies {
		on := location{from.stack, id}
		if now, moved := f.now[on]; moved {
			on = now
		}
		if on.stack == to.stack && (on.recorded() == nil || !f.removedFromApp(on)) {
			before[on] = true
		}
	}
	after := map[location]bool{}
	for _, id := range f.wanted(to).Record.Dependencies {
		on := location{to.stack, id}
		was, moved := f.was[on]
		if (moved && was.stack == from.stack) || (!moved && on.recorded() != nil && on.stack == from.stack) {
			after[on] = true
		}
	}
	return maps.Equal(before, after)
}

// keepsIdentity reports whether an update would do for a pair. Nothing says that of a custom resource, so its properties must be equal.
func (f *followers) keepsIdentity(from, to location) bool {
	want := f.wanted(to)
	if provider.IsCustom(want.Type) {
		return equalExcept(customresource.ServiceToken, from.recorded(), want)
	}
	action, _ := reassessKnown(from.recorded(), want)
	return action != diff.ActionReplace
}

// reassessKnown compares an entry with those properties of a wanted resource that are known before the deploy.
func reassessKnown(was *state.Resource, want *draft.Resource) (diff.Action, []diff.PropertyChange) {
	return diff.Reassess(want.Schema, want.Type, collections.Omit(was.Properties, want.Unknown...), want.Record.Properties)
}

// findPart looks among the parts of a resource that has moved, for one with the same name or the same properties. The handler of a custom
// resource may differ. A function's version is the same only if the function is unchanged, apart from its tags.
func (f *followers) findPart(to location) (location, bool) {
	want := f.wanted(to)
	hashed := resourcetype.Of(want.Type).HashedLogicalID
	for _, id := range want.Record.Dependencies {
		whole := location{to.stack, id}
		was, moved := f.was[whole]
		if !moved || (hashed && (!resourcetype.Of(f.wanted(whole).Type).IsFunction || !equalExcept("Tags", was.recorded(), f.wanted(whole)))) {
			continue
		}
		for _, from := range f.dependents[was] {
			if from.recorded().ResourceType != want.Type || !f.isFree(from, to) || !physical.IsPart(from.recorded(), was.recorded()) {
				continue
			}
			moved, below := moves.Translate(f.oldAddress(from), f.oldAddress(was), f.newAddress(whole))
			if (below && !hashed && moved == f.newAddress(to)) || equalExcept(customresource.ServiceToken, from.recorded(), want) {
				return from, true
			}
		}
	}
	return location{}, false
}

func equalExcept(property string, was *state.Resource, want *draft.Resource) bool {
	if was.ResourceType != want.Type || slices.ContainsFunc(want.Unknown, func(name string) bool { return name != property }) {
		return false
	}
	action, _ := diff.Reassess(want.Schema, want.Type, collections.Omit(was.Properties, property), collections.Omit(want.Record.Properties, property))
	return action == diff.ActionNone
}
