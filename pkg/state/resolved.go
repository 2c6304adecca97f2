package state

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"

	"github.com/slipway-cdk/slipway/pkg/format"
)

// Resolved is a text among a resource's properties with references to plain SSM parameters, and what they came to when it was sent.
//
// cdkd compares what such a reference comes to; Slipway compares the reference, as CloudFormation does. So the file has the value
// among the properties and the text beside them, and Resource.Properties has the text wherever the value still stands.
type Resolved struct {
	Path  []string `json:"path"`
	Text  string   `json:"text"`
	Value string   `json:"value"`
}

const resolvedMember = "slipwayResolved"

// SetResolved notes what was sent, in the place of what was noted before.
func (r *Resource) SetResolved(list []Resolved) {
	r.Extra = withMember(r.Extra, resolvedMember, list, len(list) > 0)
}

// withMember is a copy of the members with one more, or without it.
func withMember(members map[string]json.RawMessage, name string, v any, there bool) map[string]json.RawMessage {
	if !there {
		if members[name] == nil {
			return members
		}
		return without(members, map[string]bool{name: true})
	}
	with := map[string]json.RawMessage{}
	maps.Copy(with, members)
	with[name], _ = format.Marshal(v) // texts and flags
	return with
}

// resolvedAs returns the properties with values, for the file, or with texts.
func (r *Resource) resolvedAs(values bool) map[string]any {
	var list []Resolved
	if raw := r.Extra[resolvedMember]; raw == nil || unmarshal(raw, &list) != nil {
		return r.Properties
	}
	var properties any = r.Properties
	for _, at := range list {
		from, to := at.Value, at.Text
		if values {
			from, to = to, from
		}
		properties = swapped(properties, at.Path, from, to)
	}
	return properties.(map[string]any)
}

// swapped is a value with one text for another at a path, if that stands there.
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
