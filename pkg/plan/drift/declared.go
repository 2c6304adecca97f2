package drift

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// Kind says in which way a live value departs from the declared one.
type Kind int

const (
	// Defaulted means that the values are equivalent. AWS has left out what is turned off, or has added settings with their defaults.
	Defaulted Kind = iota
	// Respelled means that the live value may be AWS's spelling of the declared one (see Alike). It may also be another value, as "Logs/"
	// is for "logs".
	Respelled
	// Extended means that the live value has extra list items, and agrees otherwise.
	Extended
	// Missing means that AWS has not returned a property that it returns if it is set.
	Missing
	// Different is any other difference.
	Different
)

// Mismatch is a live value that is not the declared one. Expected is the declared value.
type Mismatch struct {
	Difference
	Property string
	Kind     Kind
}

// Comparison is the result of CompareDeclared.
type Comparison struct {
	Mismatches []Mismatch
	// Gaps has the properties that could not be compared in full.
	Gaps []Gap
	// Extra has the list items that only AWS has, by property. An extra tag is only here, and is not a mismatch.
	Extra map[string]ExtraItems
}

// Has reports whether a property has a mismatch of one of the given kinds.
func (c Comparison) Has(property string, kinds ...Kind) bool {
	return slices.ContainsFunc(c.Mismatches, func(m Mismatch) bool { return m.Property == property && slices.Contains(kinds, m.Kind) })
}

// CompareDeclared compares a resource's live properties with those that its template declares. It is Compare without the baseline, and
// says of each difference whether AWS may have caused it. The caller decides what each kind means for its command.
//
// Fields that AWS adds to objects and the order of lists are ignored. So are write-only fields, by their full paths. Of the properties
// that the template omits, only the lists that grant access are compared.
func (s Subject) CompareDeclared(live map[string]any) Comparison {
	declared := *s.Resource
	declared.SetBaseline(nil, false, nil)
	s.Resource = &declared

	c := Comparison{Extra: map[string]ExtraItems{}}
	withoutExtra := maps.Clone(live)
	for name, v := range live {
		if extra := s.extraItems(name, v); len(extra.Paths) > 0 {
			c.Extra[name] = extra
			withoutExtra[name] = extra.Rest
		}
	}
	found, gaps := s.Compare(live)
	remaining := found
	if len(c.Extra) > 0 {
		remaining, _ = s.Compare(withoutExtra)
	}
	for _, d := range found {
		kind := kindOf(d, Different)
		remains := slices.ContainsFunc(remaining, func(other Difference) bool { return other.Path == d.Path && kindOf(other, Different) != Defaulted })
		if kind != Defaulted && !remains {
			kind = Extended
		}
		c.add(d, kind)
	}
	for _, gap := range gaps {
		if gap.NotReturned && s.isReturned(gap.Property) {
			d := Difference{Path: gap.Property, Expected: s.Declared()[gap.Property]}
			c.add(d, kindOf(d, Missing))
		} else {
			c.Gaps = append(c.Gaps, gap)
		}
	}
	for _, d := range s.filledIn(live) {
		c.add(d, Respelled)
	}
	return c
}

func (c *Comparison) add(d Difference, kind Kind) {
	property, _, _ := strings.Cut(d.Path, ".")
	c.Mismatches = append(c.Mismatches, Mismatch{Difference: d, Property: property, Kind: kind})
}

// kindOf returns Defaulted or Respelled if AWS may have caused a difference, and otherwise the given kind.
func kindOf(d Difference, otherwise Kind) Kind {
	switch {
	case d.Expected == nil:
		return otherwise
	case sameSpelling.agrees(d.Path, d.Expected, d.Actual):
		return Defaulted
	case anySpelling.agrees(d.Path, d.Expected, d.Actual):
		return Respelled
	}
	return otherwise
}

// isReturned reports whether a read returns all that the template sets in a property.
func (s Subject) isReturned(name string) bool {
	return !slices.Contains(physical.Unreadable(s.shape().Type, s.Declared()), name) && !resourcetype.NeverReturned(s.ResourceType, name)
}

// filledIn returns the places where the template has an empty string and AWS has a value. Compare treats an empty string as unset, and the
// live value may indeed be a default. Tags are left out, because Compare keeps their empty values.
func (s Subject) filledIn(live map[string]any) (found []Difference) {
	t := s.shape()
	jsonvalue.Walk(s.Declared(), nil, func(path []string, leaf any) {
		if leaf != "" || t.isTags(path[:1]) || t.IsWriteOnly(path) {
			return
		}
		if actual, _ := jsonvalue.At(live, path); actual != nil && actual != "" {
			found = append(found, Difference{Path: strings.Join(path, "."), Expected: leaf, Actual: actual})
		}
	})
	return found
}
