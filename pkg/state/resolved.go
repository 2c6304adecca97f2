package state

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strconv"

	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/format"
)

// Resolved is a string in properties or outputs that references plain SSM parameters, with its resolved value at the time of writing.
//
// cdkd compares the resolved value, whereas Slipway compares the reference, as CloudFormation does. The file therefore has the value in
// the properties, and the reference in a separate field. In memory, Resource.Properties has the reference wherever the stored value is
// unchanged.
type Resolved struct {
	Path  []string `json:"path"`
	Text  string   `json:"text"`
	Value string   `json:"value"`
}

const resolvedField = "slipwayResolved"

// SetResolved records the resolved values that were sent, replacing the previous ones.
func (r *Resource) SetResolved(list []Resolved) {
	r.Extra = withMember(r.Extra, resolvedField, list, len(list) > 0)
}

// SetResolved records the resolved values of the outputs, and reports whether they changed.
func (r *Record) SetResolved(list []Resolved) (changed bool) {
	was := resolvedAs(r.Outputs, r.Extra, true)
	r.Extra = withMember(r.Extra, resolvedField, list, len(list) > 0)
	return !reflect.DeepEqual(was, resolvedAs(r.Outputs, r.Extra, true))
}

// Resolved returns what SetResolved has recorded.
func (r *Resource) Resolved() []Resolved { return resolvedIn(r.Extra) }

func resolvedIn(extra map[string]json.RawMessage) []Resolved {
	var list []Resolved
	if raw := extra[resolvedField]; raw == nil || unmarshal(raw, &list) != nil {
		return nil
	}
	return slices.DeleteFunc(list, func(at Resolved) bool { return len(at.Path) == 0 })
}

// ResolvedProperties are Properties with the values that references to plain SSM parameters had when they were sent.
func (r *Resource) ResolvedProperties() map[string]any {
	return resolvedAs(r.Properties, r.Extra, true)
}

// ResolvedExports is like Exports, but with plain SSM references resolved, as in the state file. cdkd expects this form in the index.
func (r *Record) ResolvedExports() map[string]any { return resolvedAs(r.Exports(), r.Extra, true) }

// withMember returns the fields with one set, or removed if present is false. It does not modify its argument.
func withMember(fields map[string]json.RawMessage, name string, v any, present bool) map[string]json.RawMessage {
	if !present {
		if fields[name] == nil {
			return fields
		}
		return without(fields, map[string]bool{name: true})
	}
	with := collections.Merge(fields)
	with[name], _ = format.Marshal(v) // strings and booleans always encode
	return with
}

// resolvedAs returns properties or outputs with resolved values, as in the file, or with references if values is false.
func resolvedAs(fields map[string]any, extra map[string]json.RawMessage, values bool) map[string]any {
	var all any = fields
	for _, at := range resolvedIn(extra) {
		from := at.Value
		to := at.Text
		if values {
			from, to = to, from
		}
		all = swapped(all, at.Path, from, to)
	}
	return all.(map[string]any)
}

// swapped returns v with the string at path replaced by to, if it equals from.
func swapped(v any, path []string, from, to string) any {
	if len(path) == 0 {
		if v == from {
			return to
		}
		return v
	}
	switch in := v.(type) {
	case map[string]any:
		if field, present := in[path[0]]; present {
			in = maps.Clone(in)
			in[path[0]] = swapped(field, path[1:], from, to)
			return in
		}
	case []any:
		if i, err := strconv.Atoi(path[0]); err == nil && i >= 0 && i < len(in) {
			in = slices.Clone(in)
			in[i] = swapped(in[i], path[1:], from, to)
			return in
		}
	}
	return v
}
