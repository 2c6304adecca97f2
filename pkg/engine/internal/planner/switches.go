package planner

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// This file sets diff.Change.Switches: a value that named a store comes to name another one. Often only one of the two is in a state that
// the stack refers to, for example after a refactor or an orphan. The value that stands in the same place then counts as the other.

// placeholder matches what diff.Redact shows for an unknown part of a value. Its group has the references of that part.
var placeholder = lazy.Regexp(`\(known after deploy: ([^)]*)\)`)

// assetStorage matches a value that names the bucket or repository to which the CDK or Slipway publishes assets. An app has no data there.
var assetStorage = lazy.Regexp(`(^|[/:])(cdk-[a-z0-9]+|cdkd)-(container-)?assets-\d{12}-`)

// markSwitches marks the switches in the plans of a deploy. It reads the states of other stacks only for a family in which a value from one
// of them changes. others are the stacks of the deployment, if g lacks their plans and their stores count too.
func (planner Planner) markSwitches(ctx context.Context, g *references, others ...request.Stack) error {
	var search *storeSearch
	for _, root := range g.plans {
		if root.parent != nil {
			continue
		}
		family := withNested([]*Stack{root})
		if root.destroyedLast || !slices.ContainsFunc(family, (*Stack).changesExisting) {
			continue
		}
		if search == nil {
			search = newStoreSearch(planner.States, g, others)
		}
		visible, err := search.visibleFrom(ctx, root.ref(), changesForeignValue(family))
		if err != nil {
			return err
		}
		finder := switchFinder{visibleStores: visible, reported: map[string]*Stack{}}
		for _, p := range family {
			for _, risk := range planrisk.DataRisks(p.View) {
				leaves := risk.Action != diff.ActionUpdate || risk.MayReplace
				if leaves && risk.Leftover == "" {
					finder.reported[crossstack.Path(p.View.Stack, risk.LogicalID)] = p
				}
			}
		}
		finder.mark(family)
	}
	return nil
}

func (p *Stack) changesExisting() bool {
	return slices.ContainsFunc(p.View.Changes, func(c diff.Change) bool { return c.Action != diff.ActionCreate && c.Action != diff.ActionNone })
}

// changesForeignValue reports whether a family stops reading a value from another stack, or uses one in other places than before.
func changesForeignValue(family []*Stack) bool {
	read := map[string]bool{}
	for _, p := range family {
		if p.file.ReleasesImports || (p.wanted == nil && len(p.imported) > 0) {
			return true
		}
		for _, value := range p.file.Facts.Foreign() {
			for _, text := range jsonvalue.Texts(value) {
				read[physical.LastWord(text)] = true
			}
		}
	}
	usesRead := func(leaf any) bool {
		text, _ := leaf.(string)
		return slices.ContainsFunc(physical.Words(decodedText(text)), func(token string) bool { return read[token] })
	}
	for _, p := range family {
		for _, c := range p.View.Changes {
			if entry := workingstate.Entry(p.current, c.LogicalID); entry != nil && c.Action == diff.ActionDelete && jsonvalue.Any(entry.Properties, usesRead) {
				return true
			}
			for _, pc := range c.Changes {
				if c.Action != diff.ActionCreate && jsonvalue.Any([]any{pc.Old, pc.New}, usesRead) {
					return true
				}
			}
		}
	}
	return false
}

// switchFinder finds the switches of one family.
type switchFinder struct {
	visibleStores
	// reported has the plans of the family's stores whose removal or replacement is a risk in itself, by the store's path.
	reported map[string]*Stack
}

// storeSwitch is a diff.Switch. A store that is not known has only a physicalID, which is the value that names it.
type storeSwitch struct {
	from, to store
	property string
}

func (f switchFinder) mark(family []*Stack) {
	// A resource that is deleted gives way to a new one that differs only in its stores. The CDK renames an event source mapping with its source.
	created := map[string][]store{}
	deleted := map[string][]store{}
	for _, p := range family {
		for _, c := range p.View.Changes {
			switch entry := workingstate.Entry(p.current, c.LogicalID); {
			case c.Action == diff.ActionCreate:
				rest, stores := f.split(p.plannedReader(c.LogicalID), c, p.wanted[c.LogicalID])
				created[rest] = append(created[rest], stores...)
			case c.Action == diff.ActionDelete && c.Leftover == "" && entry != nil:
				rest, stores := f.split(p.deployedReader(c.LogicalID), c, entry.Properties)
				deleted[rest] = append(deleted[rest], stores...)
			}
		}
	}
	for _, p := range family {
		for i, c := range p.View.Changes {
			entry := workingstate.Entry(p.current, c.LogicalID)
			child := p.child(c.LogicalID)
			if entry == nil || c.Leftover != "" || (child != nil && !child.isUndecided()) { // The plan of a nested stack has the real readers.
				continue
			}
			var found []storeSwitch
			switch c.Action {
			case diff.ActionUpdate, diff.ActionReplace:
				found = f.inUpdate(p, c)
			case diff.ActionDelete:
				rest, stores := f.split(p.deployedReader(c.LogicalID), c, entry.Properties)
				found = ofSameType(except(stores, created[rest]), except(created[rest], deleted[rest]))
			}
			p.View.Changes[i].Switches = f.describe(found, p)
		}
	}
}

// usedBy returns the stores that a value of a resource names. A store does not use itself, although its properties may have its name.
func (f switchFinder) usedBy(r storeReader, value any, at ...string) []store {
	return slices.DeleteFunc(f.named(r, value, at...), r.is)
}

// split returns the stores that a resource uses, and a key for its type and its other properties.
func (f switchFinder) split(r storeReader, c diff.Change, properties map[string]any) (rest string, stores []store) {
	others := map[string]any{}
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		// Without its path, a description counts too. The successor's description may name another store.
		if len(f.usedBy(r, properties[name])) == 0 {
			others[name] = properties[name]
		}
		stores = append(stores, f.usedBy(r, properties[name], name)...)
	}
	if len(stores) == 0 {
		return "", nil
	}
	return fmt.Sprint(c.Type, others), stores
}

func (f switchFinder) describe(found []storeSwitch, reader *Stack) (switches []diff.Switch) {
	for _, s := range found {
		samePlace := s.from.stack.Account == reader.View.Account && s.from.stack.Region == reader.View.Region
		if owner := f.reported[crossstack.Path(s.from.stack.Name, s.from.logicalID)]; samePlace && owner != nil {
			owner.switchedFrom = collections.Merge(owner.switchedFrom, map[string]bool{s.from.logicalID: true})
			continue
		}
		if assetStorage().MatchString(s.from.physicalID) || s.from.sharesCluster(s.to) {
			continue
		}
		one := diff.Switch{
			From: s.from.label, FromID: resourcetype.WithoutCredentials(s.from.physicalID),
			To: s.to.label, ToID: resourcetype.WithoutCredentials(s.to.physicalID), Restored: s.to.restored,
		}
		if !slices.ContainsFunc(switches, func(other diff.Switch) bool {
			return other.From == one.From && other.To == one.To && other.ToID == one.ToID
		}) {
			one.Property = s.property
			switches = append(switches, one)
			reader.switchEnds = collections.Merge(reader.switchEnds, map[string]storeSwitch{keyOfSwitch(one): s})
		}
	}
	return switches
}

// inUpdate returns the switches of a resource that is updated or replaced.
func (f switchFinder) inUpdate(p *Stack, c diff.Change) (found []storeSwitch) {
	deployed := p.deployedReader(c.LogicalID)
	planned := p.plannedReader(c.LogicalID)
	for _, pc := range c.Changes {
		path := strings.Split(pc.Path, ".")
		if pc.Old == nil || (pc.New == nil && !pc.Unknown) || !deployed.mayUseStore(path, pc.Old) {
			continue
		}

		pc.Old = decoded(pc.Old)
		pc.New = decoded(pc.New)
		pc.Draft = decoded(pc.Draft)
		now := []any{pc.New, pc.Draft, intrinsic.Unknown{Refs: pc.NewRefs}}
		before := f.usedBy(deployed, pc.Old, path...)
		var after []store
		for _, form := range now {
			after = append(after, f.usedBy(planned, form, path...)...)
		}
		gained := except(after, before)
		if pc.Label == "" && slices.ContainsFunc(path, isIndex) { // The old item may only have moved within its list.
			whole := decoded(p.wanted[c.LogicalID][path[0]])
			now = append(now, whole)
			after = append(after, f.usedBy(planned, whole, path[0])...)
		}

		text, _ := pc.New.(string)
		switch lost := except(before, after); {
		case len(lost) > 0 && len(gained) > 0:
			for _, from := range lost {
				to := max(0, slices.IndexFunc(gained, func(s store) bool { return sameType(s, from) }))
				found = append(found, storeSwitch{from, gained[to], path[0]})
			}
		case len(gained) > 0 && !p.writesLiterally(c.LogicalID, path[0], pc.New):
			old, _ := pc.Old.(string)
			if s, ok := f.fromOutside(p, old, jsonvalue.Texts(now), gained); ok {
				s.property = path[0]
				found = append(found, s)
			}
		case len(lost) > 0 && f.isOutsideStore(pc.New) && isWord(pc.Old) && f.wasReference(p, c.LogicalID, pc, lost[0]):
			found = append(found, storeSwitch{lost[0], store{physicalID: text}, path[0]})
		}
	}
	if len(found) > 0 {
		return found
	}
	// The store may also have moved to another key, such as a renamed environment variable.
	before := f.usedBy(deployed, p.current.Resources[c.LogicalID].Properties)
	after := f.usedBy(planned, p.wanted[c.LogicalID])
	return ofSameType(except(before, after), except(after, before))
}

// isOutsideStore reports whether a value may name a store that none of the visible stacks has.
func (f switchFinder) isOutsideStore(value any) bool {
	text, _ := value.(string)
	known := slices.ContainsFunc(physical.Find(text, f.names...), func(m physical.Mention[store]) bool {
		return physical.LastWord(text[m.Start+len(m.Name):]) == ""
	})
	return isWord(value) && !strings.Contains(text, "*") && !known && !f.isOther(physical.LastWord(text))
}

// isWord reports whether a value is a single name, ARN, URL or dynamic reference.
func isWord(value any) bool {
	text, _ := value.(string)
	return physical.LastWord(text) != "" && !strings.ContainsAny(text, " \t\n\"',")
}

func isIndex(segment string) bool {
	_, err := strconv.Atoi(segment)
	return err == nil
}

// writesLiterally reports whether the template has a text as it is. Such a text may equal the name of a store by chance.
func (p *Stack) writesLiterally(id, property string, value any) bool {
	text, known := value.(string)
	return known && p.declared[id] != nil && slices.Contains(jsonvalue.Texts(p.declared[id].Properties[property]), text)
}

// wasReference reports whether the old value of a change is likely to mean a store, and does not have its name by chance.
func (f switchFinder) wasReference(p *Stack, id string, pc diff.PropertyChange, s store) bool {
	if s.stack == p.ref() {
		return pc.FromSSM || slices.Contains(p.current.Resources[id].Dependencies, s.logicalID)
	}
	return f.linked[s.stack] || !s.custom || !p.writesLiterally(id, pc.Property(), pc.New)
}

// except returns the stores of a list that others lacks.
func except(list, others []store) []store {
	byWord := map[string][]store{}
	for _, s := range others {
		word := physical.LastWord(s.name)
		byWord[word] = append(byWord[word], s)
	}
	return slices.DeleteFunc(slices.Clone(list), func(s store) bool { return slices.ContainsFunc(byWord[physical.LastWord(s.name)], s.is) })
}

// ofSameType pairs each lost store with a gained store of its type, if there is one.
func ofSameType(lost, gained []store) (found []storeSwitch) {
	for _, from := range lost {
		if to := slices.IndexFunc(gained, func(s store) bool { return sameType(s, from) }); to >= 0 {
			found = append(found, storeSwitch{from: from, to: gained[to]})
		}
	}
	return found
}

func sameType(a, b store) bool {
	return resourcetype.Canonical(a.typeName) == resourcetype.Canonical(b.typeName)
}
