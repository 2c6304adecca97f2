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

const resolvedMember = "slipwayResolved"

// SetResolved records the resolved values that were sent, replacing the previous ones.
func (r *Resource) SetResolved(list []Resolved) {
	r.Extra = withMember(r.Extra, resolvedMember, list, len(list) > 0)
}

// SetResolved records the resolved values of the outputs, and reports whether they changed.
func (r *Record) SetResolved(list []Resolved) (changed bool) {
	was := resolvedAs(r.Outputs, r.Extra, true)
	r.Extra = withMember(r.Extra, resolvedMember, list, len(list) > 0)
	return !reflect.DeepEqual(was, resolvedAs(r.Outputs, r.Extra, true))
}

// Resolved returns what SetResolved has recorded.
func (r *Resource) Resolved() []Resolved { return resolvedIn(r.Extra) }

func resolvedIn(extra map[string]json.RawMessage) []Resolved {
	var list []Resolved
	if raw := extra[resolvedMember]; raw == nil || unmarshal(raw, &list) != nil {
		return nil
	}
	return slices.DeleteFunc(list, func(at Resolved) bool { return len(at.Path) == 0 })
}

// ResolvedProperties are Properties with the values that references to plain SSM parameters had when they were sent.
func (r *Resource) ResolvedProperties() map[string]any {
	return resolvedAs(r.Properties, r.Extra, true)
}

// ResolvedExports are Exports as the file has them, and as cdkd expects them in the index.
func (r *Record) ResolvedExports() map[string]any { return resolvedAs(r.Exports(), r.Extra, true) }

// withMember returns the fields with one set, or removed if there is false. It does not modify its argument.
func withMember(members map[string]json.RawMessage, name string, v any, there bool) map[string]json.RawMessage {
	if !there {
		if members[name] == nil {
			return members
		}
		return without(members, map[string]bool{name: true})
	}
	with := collections.Merge(members)
	with[name], _ = format.Marshal(v) // texts and flags
	return with
}

// resolvedAs returns properties or outputs with resolved values, as in the file, or with references if values is false.
func resolvedAs(members map[string]any, extra map[string]json.RawMessage, values bool) map[string]any {
	var all any = members
	for _, at := range resolvedIn(extra) {
		from, to := at.Value, at.Text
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
		if member, there := in[path[0]]; there {
			in = maps.Clone(in)
			in[path[0]] = swapped(member, path[1:], from, to)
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
