package moves

import (
	"slices"
)

// History is what the state bucket remembers about the addresses of one outermost stack. It outlives the stack.
type History struct {
	// Applied lists the stateful resources that have moved away, oldest first.
	Applied []Applied `json:"applied,omitempty"`
	// Reuses lists the entries of which a deployed app has had both addresses. The resource at From is then not the one that has moved.
	Reuses []Reuse `json:"reuses,omitempty"`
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

// Record adds a move, in place of an earlier one of the same resource from the same address.
func (h *History) Record(a Applied) {
	h.Applied = slices.DeleteFunc(h.Applied, func(was Applied) bool { return was.From == a.From && was.PhysicalID == a.PhysicalID })
	h.Applied = append(h.Applied, a)
}

// AddReuse records that a deployed app has both addresses of an entry.
func (h *History) AddReuse(r Reuse) {
	if !slices.Contains(h.Reuses, r) {
		h.Reuses = append(h.Reuses, r)
	}
}

// Return forgets the reuses of an address to which a resource has moved back.
func (h *History) Return(to Resource) {
	x := NewIndex([]Resource{to}, "")
	h.Reuses = slices.DeleteFunc(h.Reuses, func(r Reuse) bool {
		_, same := x.Find(r.From)
		return same
	})
}

// Onward returns the moves of a resource's type that have left its address.
func (h History) Onward(from Resource) []Applied {
	x := NewIndex([]Resource{from}, "")
	return slices.DeleteFunc(slices.Clone(h.Applied), func(a Applied) bool {
		if a.To.Type != from.Type {
			return true
		}
		_, same := x.Find(a.From)
		return !same
	})
}
