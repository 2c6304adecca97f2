package moves

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/uniqueid"
)

// History is what the state bucket remembers about the addresses of one outermost stack. It outlives the stack.
type History struct {
	// Applied lists the resources that have moved away, oldest first.
	Applied []Applied `json:"applied,omitempty"`
	// Reuses lists the entries of which a deployed app has had both addresses. The resource at From is then not the one that has moved.
	Reuses []Reuse `json:"reuses,omitempty"`
	// Served lists the entries with which, and with whose target, an app has been deployed to the stack.
	Served []Entry `json:"served,omitempty"`
	// Passed lists the entries with a * that no longer serve the stack, because a deployed app has had only their source.
	Passed []Entry `json:"passed,omitempty"`
}

// Applied says that a resource which has or could have had an address has moved on.
type Applied struct {
	From       Address  `json:"from"`
	To         Resource `json:"to"`
	PhysicalID string   `json:"physicalId"`
}

// Reuse identifies an entry.
type Reuse struct {
	From Address `json:"from"`
	Next Address `json:"next"`
}

// Reuse returns what History.Reuses has about the link's entry.
func (l Link) Reuse() Reuse { return Reuse{From: l.From, Next: l.Next} }

// Record adds moves, each in place of an earlier one of the same resource from the same address.
func (h *History) Record(list ...Applied) {
	type key struct {
		from       Address
		physicalID string
	}
	latest := map[key]int{}
	all := slices.Concat(h.Applied, list)
	for i, a := range all {
		latest[key{a.From, a.PhysicalID}] = i
	}
	h.Applied = nil
	for i, a := range all {
		if latest[key{a.From, a.PhysicalID}] == i {
			h.Applied = append(h.Applied, a)
		}
	}
}

// Learn records what a deploy shows about some entries of the stack. It reports whether that is new.
func (h *History) Learn(uses []Use) (changed bool) {
	served := collections.Set(h.Served)
	passed := collections.Set(h.Passed)
	for _, u := range uses {
		switch {
		case passed[u.Entry]:
		case u.HasTarget && !served[u.Entry]:
			served[u.Entry] = true
			h.Served = append(h.Served, u.Entry)
			changed = true
		case !u.HasTarget && u.HasSource && u.Entry.HasWildcard():
			passed[u.Entry] = true
			h.Passed = append(h.Passed, u.Entry)
			changed = true
		}
	}
	return changed
}

// AddReuse records that a deployed app has both addresses of an entry.
func (h *History) AddReuse(r Reuse) {
	if !slices.Contains(h.Reuses, r) {
		h.Reuses = append(h.Reuses, r)
	}
}

// Return forgets the reuses of the addresses to which resources have moved back.
func (h *History) Return(to ...Resource) {
	x := NewIndex(to, "")
	h.Reuses = slices.DeleteFunc(h.Reuses, func(r Reuse) bool {
		_, same := x.Find(r.From)
		return same
	})
}

// Departures finds the moves of a History by the address that they have left.
type Departures struct {
	applied []Applied
	// byKey has the indexes of applied under the keys of their addresses.
	byKey map[string][]int
}

// Departures indexes the moves.
func (h History) Departures() Departures {
	d := Departures{applied: h.Applied, byKey: map[string][]int{}}
	for i, a := range h.Applied {
		for _, key := range a.From.keys() {
			d.byKey[key] = append(d.byKey[key], i)
		}
	}
	return d
}

// keys returns texts of which two addresses share one if they may name one resource: the path, and each end that the logical ID may have.
func (a Address) keys() []string {
	if a.Path == "" {
		return []string{end(a.ID[strings.IndexByte(a.ID, '.')+1:])}
	}
	keys := []string{"/" + a.Path}
	for _, path := range []string{a.Path, a.Path + "/Resource"} {
		names := strings.Split(path, "/")
		for i := range names {
			keys = append(keys, end(uniqueid.End(names[i:])))
		}
	}
	return keys
}

// Onward returns the moves of a resource's type that have left its address, oldest first.
func (d Departures) Onward(from Resource) []Applied {
	keys := []string{end(from.LogicalID)}
	if below, found := from.below(""); found {
		keys = append(keys, "/"+below)
	}
	x := NewIndex([]Resource{from}, "")
	return d.matching(keys, from.Type, func(a Address) bool {
		_, same := x.Find(a)
		return same
	})
}

// From is Onward for an address at which no resource is known.
func (d Departures) From(from Address, typeName string) []Applied {
	if from.Path == "" {
		r := Named(from.String())
		r.Type = typeName
		return d.Onward(r)
	}
	return d.matching(from.keys(), typeName, func(a Address) bool {
		_, derived := NewIndex([]Resource{Named(a.String())}, "").Find(from)
		return a == from || (a.Path == "" && derived)
	})
}

func (d Departures) matching(keys []string, typeName string, same func(Address) bool) (list []Applied) {
	var indexes []int
	for _, key := range keys {
		indexes = append(indexes, d.byKey[key]...)
	}
	slices.Sort(indexes)
	for _, i := range slices.Compact(indexes) {
		if a := d.applied[i]; a.To.Type == typeName && same(a.From) {
			list = append(list, a)
		}
	}
	return list
}
