// Package resend decides which properties are sent again because they refer to a recreated resource.
//
// A resource that is deleted and created under the same name has the same Ref and ARN, but AWS has forgotten what was attached to it. A
// policy keeps the unique ID of a deleted role, and an ECS service loses its auto scaling. So an equal reference is no proof of the same
// resource.
//
// The package works on the values in the state, because a rollback has no template and a nested stack only sees its parameters. In all its
// functions, names are the physical.Names of recreated resources. It does no I/O.
package resend

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// Referring returns the sorted top-level properties of a resource that mention one of the names. r may be nil.
func Referring(r *state.Resource, names []string) (properties []string) {
	if r == nil {
		return nil
	}
	for name, value := range r.Properties {
		// A handler is only invoked, and keeps nothing of its custom resources.
		if name != customresource.ServiceToken && !physical.NamesItself(r.ResourceType, name) && physical.Mentions(value, names) {
			properties = append(properties, name)
		}
	}
	slices.Sort(properties)
	return properties
}

// Split divides the properties that refer to the names into those that an update can send again, and those that it can't. It leaves out a
// property in which desired changes every such reference. t may be nil, and read has the attributes that the template reads of r.
func Split(t *schema.Type, r *state.Resource, desired map[string]any, names, read []string) (sent, unsent []string) {
	for _, name := range Referring(r, names) {
		_, dropped := without(r.Properties[name], desired[name], names)
		switch {
		case !dropped:
		case resourcetype.IsStack(r.ResourceType), canResend(t, r, name, names, read):
			sent = append(sent, name)
		default:
			unsent = append(unsent, name)
		}
	}
	return sent, unsent
}

// canResend reports whether an update can send a property with no other effect.
func canResend(t *schema.Type, r *state.Resource, property string, names, read []string) bool {
	if t == nil || (t.Provisionable && !t.Updatable) || resourcetype.ActsWhenSent(r.ResourceType, property) {
		return false
	}
	// A new version of a launch template, for example, would have to reach its readers.
	changesAttribute := slices.ContainsFunc(read, func(attribute string) bool {
		by := t.AttributeFollows(attribute)
		return slices.Contains(by, property) || slices.Contains(by, "*")
	})
	can := !changesAttribute && resourcetype.Of(r.ResourceType).ReplacedWhen(property) == 0
	jsonvalue.Walk(r.Properties[property], []string{property}, func(path []string, leaf any) {
		// A write-only value may be a password, or make AWS generate one.
		replaces := physical.Mentions(leaf, names) && t.Replacement(path) != schema.ReplaceNever
		can = can && !replaces && !t.IsWriteOnly(path)
	})
	return can
}

// Previous returns the previous properties for an update that sends some properties again. They lack the references that desired keeps, so
// that every provider takes those for new and leaves the rest alone.
func Previous(previous, desired map[string]any, properties, names []string) map[string]any {
	previous = maps.Clone(previous)
	for _, name := range properties {
		if rest, dropped := without(previous[name], desired[name], names); dropped && rest == nil {
			delete(previous, name)
		} else if dropped {
			previous[name] = rest
		}
	}
	return previous
}

// without removes from was the strings and list items that mention one of the names, and that is has too. rest is nil if was is such a
// string itself.
func without(was, is any, names []string) (rest any, dropped bool) {
	switch was := was.(type) {
	case map[string]any:
		fields, _ := is.(map[string]any)
		kept := maps.Clone(was)
		for key, value := range was {
			inner, changed := without(value, fields[key], names)
			if !changed {
				continue
			}
			dropped = true
			kept[key] = inner
			if inner == nil {
				delete(kept, key)
			}
		}
		return kept, dropped
	case []any:
		kept := slices.DeleteFunc(slices.Clone(was), func(item any) bool {
			return physical.Mentions(item, names) && slices.ContainsFunc(jsonvalue.Items(is), func(other any) bool { return jsonvalue.Equal(item, other) })
		})
		return kept, len(kept) < len(was)
	}
	if physical.Mentions(was, names) && jsonvalue.Equal(was, is) {
		return nil, true
	}
	return was, false
}

// PropertiesOf returns the top-level property that has a reference. The result is empty for a reference that only orders two resources.
// It is AnyProperty if a function yields all the properties.
func PropertiesOf(ref template.Reference) []string {
	rest, inProperties := strings.CutPrefix(ref.Path, "Properties.")
	name, _, _ := strings.Cut(rest, ".")
	switch {
	case !inProperties || ref.Kind == template.RefImplicit:
		return nil
	case name == "Ref" || strings.HasPrefix(name, "Fn::"):
		return []string{AnyProperty}
	}
	return []string{name}
}

// AnyProperty stands for all properties of a resource.
const AnyProperty = "*"

// Through reports whether a resource refers to the names in one of the given properties. r may be nil.
func Through(r *state.Resource, properties, names []string) bool {
	return slices.ContainsFunc(Referring(r, names), func(name string) bool {
		return slices.Contains(properties, name) || slices.Contains(properties, AnyProperty)
	})
}
