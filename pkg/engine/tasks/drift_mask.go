package tasks

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan/drift"
)

// Masked returns a copy of the report without the text that drift.MaskText hides. Only the report for a caller who has asked for those
// values may do without it.
func (r DriftReport) Masked() DriftReport {
	r.Stacks = slices.Clone(r.Stacks)
	for i := range r.Stacks {
		s := &r.Stacks[i]
		s.Resources = slices.Clone(s.Resources)
		s.NotCompared = slices.Clone(s.NotCompared)

		var masked bool
		for j, f := range s.Resources {
			s.Resources[j], masked = f.masked()
			s.Masked = s.Masked || masked
		}
		for j, n := range s.NotCompared {
			s.NotCompared[j], masked = n.masked()
			s.Masked = s.Masked || masked
		}
	}
	return r
}

func (f Finding) masked() (_ Finding, changed bool) {
	f.Differences = slices.Clone(f.Differences)
	for i, d := range f.Differences {
		expected, inBaseline := drift.MaskText(f.Type, d.Path, d.Expected)
		actual, inLive := drift.MaskText(f.Type, d.Path, d.Actual)
		f.Differences[i].Expected = expected
		f.Differences[i].Actual = actual
		changed = changed || inBaseline || inLive
	}
	return f, changed
}

func (n NotCompared) masked() (_ NotCompared, changed bool) {
	n.Properties = slices.Clone(n.Properties)
	for i, g := range n.Properties {
		actual, inLive := drift.MaskText(n.Type, g.Property, g.Actual)
		n.Properties[i].Actual = actual
		changed = changed || inLive
	}
	return n, changed
}
