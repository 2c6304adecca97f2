package tasks

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// Masked returns a copy of the report without secrets and free text. Only the report for a caller who has asked for the free text may do
// without it.
func (r DriftReport) Masked() DriftReport { return r.WithoutSecrets().masked(resourcetype.FreeText) }

// WithoutSecrets returns a copy of the report without the values that are secret by their fields' names or their form.
func (r DriftReport) WithoutSecrets() DriftReport { return r.masked(resourcetype.SecretText) }

func (r DriftReport) masked(from resourcetype.Sensitivity) DriftReport {
	r.Stacks = slices.Clone(r.Stacks)
	for i := range r.Stacks {
		s := &r.Stacks[i]
		s.Resources = slices.Clone(s.Resources)
		s.NotCompared = slices.Clone(s.NotCompared)

		var masked, hasMasks bool
		for j, f := range s.Resources {
			s.Resources[j], masked = f.masked(from)
			hasMasks = hasMasks || masked
		}
		for j, n := range s.NotCompared {
			s.NotCompared[j], masked = n.masked(from)
			hasMasks = hasMasks || masked
		}
		s.Masked = s.Masked || (hasMasks && from == resourcetype.FreeText) // No flag shows a secret.
	}
	return r
}

func (f Finding) masked(from resourcetype.Sensitivity) (_ Finding, changed bool) {
	f.Differences = slices.Clone(f.Differences)
	for i, d := range f.Differences {
		expected, inBaseline := drift.MaskText(f.Type, d.Path, d.Expected, from)
		actual, inLive := drift.MaskText(f.Type, d.Path, d.Actual, from)
		f.Differences[i].Expected = expected
		f.Differences[i].Actual = actual
		changed = changed || inBaseline || inLive
	}
	return f, changed
}

func (n NotCompared) masked(from resourcetype.Sensitivity) (_ NotCompared, changed bool) {
	n.Properties = slices.Clone(n.Properties)
	for i, g := range n.Properties {
		actual, inLive := drift.MaskText(n.Type, g.Property, g.Actual, from)
		n.Properties[i].Actual = actual
		changed = changed || inLive
	}
	return n, changed
}
