package doctor

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/provider/direct"
	"github.com/slipway-cdk/slipway/pkg/schema"
)

// compare compares a resource's properties in the stack's state with its live properties in AWS. It returns the names of the properties
// that differ, and of those about which it is unsure. It never returns property values.
//
// A live value must contain everything that the template set. Services may add keys to objects, but must not add items to lists. The order
// of a list matters only if the schema says so. If the service could have caused a difference by normalizing a value, the property goes in
// the "unsure" list, because false alarms would teach users to ignore the check.
//
// Set "whole" to true if the live properties have the same structure as in the template. That is so if Slipway's own code for the resource
// type (an SDK provider) has read them, as the conformance tests verify. If "whole" is false, only scalars outside lists can count as
// different.
func compare(typeName string, whole bool, recorded, live map[string]any) (differ, unsure []string) {
	t, _ := schema.Lookup(typeName)
	for _, name := range slices.Sorted(maps.Keys(recorded)) {
		want := recorded[name]
		got := live[name]
		switch {
		case hasSecret(want), empty(want), direct.Covers(typeName, name, got, want):
		case got == nil:
			// AWS did not return the property. That is suspicious only if "whole" is true, which means that Slipway read the resource
			// through the service's own API. Such a read returns every property that is not write-only.
			if whole && t != nil && !t.IsWriteOnly([]string{name}) && !partlyWriteOnly(t, name) {
				unsure = append(unsure, name)
			}
		case containsUnordered(got, want):
			unsure = appendIf(!isScalar(want), unsure, name) // only the order differs
		case scalarsDiffer(got, want), whole && !partlyWriteOnly(t, name):
			differ = append(differ, name)
		default:
			unsure = append(unsure, name)
		}
	}
	return differ, unsure
}

func appendIf(yes bool, list []string, name string) []string {
	if yes {
		return append(list, name)
	}
	return list
}

// hasSecret reports whether a value in the state contains a redacted secret or a dynamic reference.
func hasSecret(v any) bool {
	return jsonvalue.Any(v, func(leaf any) bool { return leaf == "***" }) || jsonvalue.Contains(v, "{{resolve:")
}

// empty reports whether a value is nil, an empty list, or an object of such values. A service may omit these.
func empty(v any) bool {
	switch v := v.(type) {
	case nil:
		return true
	case []any:
		return len(v) == 0
	case map[string]any:
		for _, member := range v {
			if !empty(member) {
				return false
			}
		}
		return true
	}
	return false
}

// partlyWriteOnly reports whether a property, or any part of it, is write-only.
func partlyWriteOnly(t *schema.Type, name string) bool {
	if t == nil {
		return false
	}
	return slices.ContainsFunc(t.WriteOnly, func(path string) bool { return path == name || strings.HasPrefix(path, name+"/") })
}

// containsUnordered reports whether live contains everything in want, ignoring the order of lists.
func containsUnordered(live, want any) bool {
	switch w := direct.Parsed(want).(type) {
	case map[string]any:
		l, ok := direct.Parsed(live).(map[string]any)
		if !ok {
			return false
		}
		for name, member := range w {
			if !empty(member) && !containsUnordered(l[name], member) {
				return false
			}
		}
		return true
	case []any:
		l, ok := direct.Parsed(live).([]any)
		if !ok || len(l) != len(w) {
			return false
		}
		rest := slices.Clone(l)
		for _, item := range w {
			i := slices.IndexFunc(rest, func(other any) bool { return containsUnordered(other, item) })
			if i < 0 {
				return false
			}
			rest = slices.Delete(rest, i, i+1)
		}
		return true
	}
	return isScalar(live) && sameScalar(live, want)
}

// scalarsDiffer reports whether live and want have different scalars at the same path. It does not look inside lists.
func scalarsDiffer(live, want any) bool {
	if w, ok := direct.Parsed(want).(map[string]any); ok {
		l, ok := direct.Parsed(live).(map[string]any)
		if !ok {
			return false
		}
		for name, member := range w {
			if l[name] != nil && scalarsDiffer(l[name], member) {
				return true
			}
		}
		return false
	}
	return isScalar(live) && isScalar(want) && !sameScalar(live, want)
}

// isScalar reports whether a value is a number, a boolean, or a string that is not a JSON document.
func isScalar(v any) bool {
	switch direct.Parsed(v).(type) {
	case string, bool, json.Number, float64, int, int64:
		return true
	}
	return false
}

// sameScalar compares two scalars. Services sometimes return numbers and booleans as strings, or numbers in another notation.
func sameScalar(a, b any) bool {
	x := fmt.Sprint(a)
	y := fmt.Sprint(b)
	if x == y {
		return true
	}
	if strings.EqualFold(x, y) && (strings.EqualFold(x, "true") || strings.EqualFold(x, "false")) {
		return true
	}
	if len(x) > 40 || len(y) > 40 || strings.ContainsAny(x+y, "eEpPxXoObB_/") {
		return false // not a number, or too expensive to parse
	}
	p, isP := new(big.Rat).SetString(x)
	q, isQ := new(big.Rat).SetString(y)
	return isP && isQ && p.Cmp(q) == 0
}
