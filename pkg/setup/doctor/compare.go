package doctor

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// compare compares a resource's properties in the stack's state with its live properties in AWS. It returns the names of the properties
// that differ, and of those about which it is unsure. It never returns property values.
//
// If the service could have caused a difference by normalizing a value, the property goes in the "unsure" list, because false alarms would
// teach users to ignore the check.
//
// Set "whole" to true if the live properties have the same structure as in the template. That is so if Slipway's own code for the resource
// type (an SDK provider) has read them, as the conformance tests verify. If "whole" is false, only scalars and tags can count as different.
func compare(typeName string, whole bool, recorded, live map[string]any) (differ, unsure []string) {
	c := drift.Subject{Resource: &state.Resource{ResourceType: typeName, Properties: recorded}}.CompareDeclared(live)
	for _, name := range slices.Sorted(maps.Keys(recorded)) {
		_, hasExtra := c.Extra[name]
		differs := hasExtra || c.Has(name, drift.Respelled, drift.Different)
		scalarDiffers := slices.ContainsFunc(c.Mismatches, func(m drift.Mismatch) bool {
			return m.Property == name && m.Kind != drift.Defaulted && isScalar(m.Expected) && isScalar(m.Actual)
		})
		switch {
		case hasSecret(recorded[name]):
		case live[name] == nil:
			// Only an SDK provider is known to return every property that is not write-only.
			if _, known := schema.Lookup(typeName); whole && known && c.Has(name, drift.Missing) {
				unsure = append(unsure, name)
			}
		case scalarDiffers, differs && whole:
			differ = append(differ, name)
		case differs:
			unsure = append(unsure, name)
		}
	}
	return differ, unsure
}

// hasSecret reports whether a value in the state contains a redacted secret or a dynamic reference.
func hasSecret(v any) bool {
	return jsonvalue.Any(v, func(leaf any) bool { return leaf == "***" }) || jsonvalue.Contains(v, "{{resolve:")
}

func isScalar(v any) bool {
	_, ok := jsonvalue.FormatScalar(v)
	return ok
}
