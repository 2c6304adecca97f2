package schemacache

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Extensible reports whether a type has an embedded schema that a registry can extend. Slipway implements some types itself, such as nested
// stacks, and no handler would see what was added to those.
func Extensible(typeName string) bool {
	if resourcetype.IsBuiltIn(typeName) {
		return false
	}
	_, embedded := schema.Lookup(typeName)
	return embedded
}

// Embedded returns the embedded schema that t extends. It returns nil if t is nil, is embedded itself, or is of a type that only a
// registry has. The other functions of this file find no additions in such a schema.
func Embedded(t *schema.Type) *schema.Type {
	if t == nil || !Extensible(t.Name) {
		return nil
	}
	if embedded, _ := schema.Lookup(t.Name); embedded != t {
		return embedded
	}
	return nil
}

// added returns the problems that the embedded schema has with some properties, and that t does not have.
func added(t *schema.Type, all []map[string]any) (solved []schema.Problem) {
	embedded := Embedded(t)
	if embedded == nil {
		return nil
	}
	options := schema.Options{Lenient: true}
	key := func(p schema.Problem) string {
		if isProperty(p) { // A new read-only property can't be set either.
			p.Kind = schema.ProblemUnknown
		}
		return string(p.Kind) + " " + strings.Join(p.Path, "/")
	}
	for _, properties := range all {
		remaining := collections.Set(collections.Map(schema.Validate(t, properties, options), key))
		for _, p := range schema.Validate(embedded, properties, options) {
			if !remaining[key(p)] {
				solved = append(solved, p)
			}
		}
	}
	return solved
}

func isProperty(p schema.Problem) bool {
	return p.Kind == schema.ProblemUnknown || p.Kind == schema.ProblemReadOnly
}

// Properties returns the paths of the additions among some properties, with "*" for the items of lists.
func Properties(t *schema.Type, all ...map[string]any) (paths [][]string) {
	for _, p := range added(t, all) {
		if isProperty(p) {
			paths = append(paths, anyItem(p.Path))
		}
	}
	slices.SortFunc(paths, slices.Compare)
	return slices.CompactFunc(paths, slices.Equal)
}

// Unhandled names the additions among some properties that an SDK provider can't send, for provider.Registry.For. An update has to pass the
// previous properties too, because an SDK provider can't remove an addition either.
//
// A new value of an enumeration counts, because a provider may act on the values that it knows. It does not count in a list that AWS
// extends all the time, such as that of runtimes, or for a type that would lose something in Cloud Control.
func Unhandled(t *schema.Type, all ...map[string]any) (names []string) {
	for _, p := range added(t, all) {
		name := strings.ReplaceAll(strings.Join(anyItem(p.Path), "."), ".*", "")
		switch {
		case isProperty(p):
			names = append(names, name)
		case p.Kind == schema.ProblemEnum && !p.Doubtful && !needsSDK(t):
			names = append(names, "the new value of "+name)
		}
	}
	return collections.SortUnique(names)
}

func needsSDK(t *schema.Type) bool {
	followsPolicies := resourcetype.Of(t.Name).Policies != resourcetype.Policies{}
	return !t.Provisionable || followsPolicies || resourcetype.HandlersOf(t.Name).NeedsSDK || resourcetype.LeavesCloudControl(t.Name)
}

// Attributes returns the additions among the names of some attributes.
func Attributes(t *schema.Type, names []string) []string {
	embedded := Embedded(t)
	if embedded == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return embedded.IsAttribute(name) || !t.IsAttribute(name) })
}
