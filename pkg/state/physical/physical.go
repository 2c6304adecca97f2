// Package physical translates between the identifiers of a resource: the name or ARN that a user gives, the value of Ref, the primary
// identifier that the registry and Cloud Control use, and the physical ID in the state (docs/maintainers/state-format.md#physical-ids). The package
// does no I/O, so the caller must read the resource to confirm a guess.
//
// The package also decides whether one resource is a part of another, which means that it can't outlive it. A permission is a part of its
// function, for example, and a subscription of its topic. A database is not a part of its subnet group.
package physical

import (
	"cmp"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Described is a resource as declared in its template. It includes only the properties whose values are known.
type Described struct {
	Type            *schema.Type
	Account, Region string
	Properties      map[string]any
}

// Derived computes the physical ID from the resource's properties. It returns "" if the properties don't determine the ID.
func (d Described) Derived() string {
	choices := resourcetype.Of(d.Type.Name).IDFrom
	if name := d.identity().Discriminator; name != "" && d.Properties[name] != nil {
		choices = d.Type.PrimaryIdentifier
	}
	var parts []string
	for _, choice := range choices {
		part := ""
		for name := range strings.SplitSeq(choice, "/") {
			value := Text(d.Properties[name])
			switch name[0] {
			case '=':
				value = name[1:]
			case '0':
				value, _, _ = strings.Cut(Text(d.Properties[name[1:]]), ",")
			}
			part = cmp.Or(part, value)
		}
		if part == "" {
			return ""
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, "|")
}

// Name returns the name that the template gives the resource, or "" if it gives none.
func (d Described) Name() string {
	if rule, ok := provider.NameRuleOf(d.Type.Name); ok {
		return Text(d.Properties[rule.Property])
	}
	return cmp.Or(d.Derived(), d.identifier(""))
}

// Guesses returns the physical IDs that a resource may have, with the most likely ID first. The argument called is the resource's name or
// ARN. The argument route says which provider manages the resource, because providers can use different ID formats.
func (d Described) Guesses(called string, route provider.Route) []string {
	guesses := []string{called}
	switch {
	case !strings.Contains(called, d.identity().Contains):
		return nil // the ID can only be found by listing the resources
	case called == d.Derived() && route != provider.RouteCloudControl:
		return guesses
	case d.ownID(called) != "" && route != provider.RouteCloudControl:
		return []string{d.ownID(called)}
	case isARN(called) && !d.knownByARN() && d.knownByName():
		whole := strings.TrimSuffix(strings.SplitN(called, ":", 6)[5], ":*")
		rest := whole[strings.IndexAny(whole, ":/")+1:]
		guesses = []string{rest, "/" + rest, whole, Last(whole), called}
		if name, revision, _ := strings.Cut(rest, ":"); revision != "" && d.identity().ARNHasRevision {
			guesses = []string{name, called}
		}
		if d.identity().IsPath && strings.Contains(rest, "/") {
			guesses = guesses[1:2]
		}
	case !isARN(called) && d.knownByARN():
		guesses = []string{d.arn(called), called}
	}
	if declared := d.identifier(""); strings.Contains(declared, "|") && slices.Equal(slices.Sorted(strings.SplitSeq(declared, "|")), slices.Sorted(strings.SplitSeq(called, "_"))) {
		return []string{declared} // CloudFormation joins the parts of some older types with "_".
	}
	if len(d.Type.PrimaryIdentifier) > 1 {
		if route == provider.RouteCloudControl {
			guesses = []string{d.identifier(called), called}
		} else {
			guesses = []string{called, d.identifier(called), called[strings.LastIndexByte(called, '|')+1:]}
		}
		if isARN(called) { // The ARN may end with the resource's own part of the identifier, as that of an AppSync API key does.
			guesses = append(guesses, d.identifier(Last(called)))
		}
	}
	return slices.Compact(slices.DeleteFunc(guesses, func(id string) bool { return id == "" }))
}

// ownID converts the value of Ref to the physical ID, for types that the general rules don't cover. It returns "" for other types.
func (d Described) ownID(ref string) string {
	if fromRef := d.identity().FromRef; fromRef != nil {
		return fromRef(d.declared(), ref)
	}
	return ""
}

func (d Described) identity() resourcetype.Identity { return resourcetype.Of(d.Type.Name).Identity }

// declared converts d to the form that the type-specific rules in package resourcetype take.
func (d Described) declared() resourcetype.Declared {
	return resourcetype.Declared{
		Partition: intrinsic.PartitionOf(d.Region), Region: d.Region, Account: d.Account,
		Property: func(name string) string { return Text(d.Properties[name]) },
	}
}

func isARN(id string) bool { return strings.HasPrefix(id, "arn:") && strings.Count(id, ":") >= 5 }

// Last returns the name at the end of an ARN or a URL.
func Last(id string) string { return id[strings.LastIndexAny(id, ":/")+1:] }

// Means reports whether an identifier from a list call refers to the resource that the user named. listed is the identifier, and called is
// the name or ARN that the user gave. Means is used for IDs that Guesses can't work out.
//
// A URL or ARN matches if it ends with the name. A composite identifier, such as "a|b", matches if one part is the name and no part
// contradicts the resource's properties.
func (d Described) Means(listed, called string) bool {
	if parts := strings.Split(listed, "|"); len(parts) > 1 && len(parts) == len(d.Type.PrimaryIdentifier) {
		for i, path := range d.Type.PrimaryIdentifier {
			if cmp.Or(Text(d.Properties[path]), parts[i]) != parts[i] {
				return false
			}
		}
		return slices.Contains(parts, called)
	}
	fields := strings.Split(called, ":")
	if d.identity().IsQueueURL && isARN(called) {
		return fields[3] == d.Region && strings.HasSuffix(listed, "/"+fields[4]+"/"+fields[5])
	}
	if resourcetype.ARNHasIDAfterName(d.Type.Name) {
		listed = listed[:max(strings.LastIndexByte(listed, '/'), 0)] // the name is the second to last segment
	}
	if _, name, ok := strings.Cut(listed, ":secret:"); ok {
		return name[:max(strings.LastIndexByte(name, '-'), 0)] == called
	}
	return (d.identity().IsQueueURL || isARN(listed) && d.arn(called) == "") && Last(listed) == called
}

// Fits reports whether a resource that was looked up has the ARN that the user gave (called). It compares that ARN with the attribute Arn.
// The check is needed because the lookup used only part of the ARN. The user may have meant a resource of the same name in another account
// or region.
func Fits(called string, attributes map[string]any) bool {
	own := Text(attributes["Arn"])
	return !isARN(called) || !isARN(own) || strings.TrimSuffix(own, ":*") == strings.TrimSuffix(called, ":*")
}

// CanonicalID returns the physical ID that a deploy would store. The result can differ from id if the service also accepts a name or an
// alias for the resource.
func (d Described) CanonicalID(id string, attributes map[string]any) string {
	key := d.Type.PrimaryIdentifier
	if d.knownByARN() && !isARN(id) && d.ownID(id)+d.Derived() == "" || d.identity().HasAliases {
		return cmp.Or(Text(attributes[key[0]]), id)
	}
	if arn := Text(attributes["Arn"]); isARN(arn) && d.knownByName() && !isARN(id) && qualifies(id, Last(arn)) {
		return Last(arn)
	}
	return id
}

// qualifies reports whether an ID is a name with an account before it, as in Lambda's partial ARN 123456789012:function:name.
func qualifies(id, name string) bool {
	account, _, _ := strings.Cut(id, ":")
	return texts.IsDigits(account) && strings.HasSuffix(id, ":"+name)
}

func (d Described) knownByName() bool {
	key := d.Type.PrimaryIdentifier
	return len(key) == 1 && (d.Type.Properties[key[0]] != nil || resourcetype.ARNEndsWithID(d.Type.Name))
}

func (d Described) knownByARN() bool {
	key := d.Type.PrimaryIdentifier
	return len(key) == 1 && strings.HasSuffix(strings.ToLower(key[0]), "arn") || d.identity().IsRandomARN
}

// arn builds the resource's ARN from the given name. It returns "" if the name is not enough.
func (d Described) arn(name string) string {
	identity := d.identity()
	if identity.IsRandomARN {
		return ""
	}
	if identity.NameInARN != nil {
		name = identity.NameInARN(d.declared(), name)
	}
	form := cmp.Or(identity.ARNTemplate, d.Type.ARN)
	known := map[string]string{"Partition": intrinsic.PartitionOf(d.Region), "Region": d.Region, "Account": d.Account}
	open := 0
	arn := os.Expand(form, func(field string) string {
		if known[field] == "" {
			open++
		}
		return cmp.Or(known[field], name)
	})
	if open != 1 {
		return ""
	}
	return arn
}

// identifier builds the primary identifier from the properties, joining its parts with "|". If the properties lack one part, the argument
// own is used as that part. The result is "" if the identifier can't be built.
func (d Described) identifier(own string) string {
	if strings.Contains(own, "|") {
		return own
	}
	var parts []string
	for _, path := range d.Type.PrimaryIdentifier {
		part := Text(d.Properties[path])
		if part == "" {
			part = own
			own = ""
		}
		if part == "" {
			return ""
		}
		parts = append(parts, part)
	}
	if own != "" && !slices.Contains(parts, own) {
		return "" // the properties describe a different resource
	}
	return strings.Join(parts, "|")
}

// Text formats a scalar, or a list of scalars separated by commas. It returns "" for any other value.
func Text(v any) string {
	list, ok := v.([]any)
	if !ok {
		text, _ := jsonvalue.ScalarText(v)
		return text
	}
	return strings.Join(collections.Map(list, Text), ",")
}

// Unreadable returns the sorted names of the given properties that are write-only, or in which a write-only field is set.
func Unreadable(t *schema.Type, properties map[string]any) (names []string) {
	for _, path := range t.WriteOnly {
		if steps := strings.Split(path, "/"); maySet(properties, steps) {
			names = append(names, steps[0])
		}
	}
	return collections.SortUnique(names)
}

// maySet reports whether v has a value at a schema's path, in which "*" stands for any item. It is also true if the path leads into a value
// that is not known yet, or into a JSON document.
func maySet(v any, path []string) bool {
	if v == nil || len(path) == 0 {
		return v != nil
	}
	switch v := v.(type) {
	case map[string]any:
		if path[0] != "*" {
			return maySet(v[path[0]], path[1:])
		}
		return slices.ContainsFunc(slices.Collect(maps.Values(v)), func(field any) bool { return maySet(field, path[1:]) })
	case []any:
		if path[0] == "*" {
			path = path[1:]
		}
		return slices.ContainsFunc(v, func(item any) bool { return maySet(item, path) })
	}
	return true
}
