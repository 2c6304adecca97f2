package diff

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// collision checks whether the names of the old and the desired resource conflict in AWS. It returns the property that holds the
// conflicting name, or "" if no conflict is known.
func collision(t *schema.Type, old, desired map[string]any) string {
	key := identity(t)
	if name := customName(key, desired); name == "" || name != customName(key, old) {
		return ""
	}
	return key[0]
}

// FixedName returns the property that holds a resource's custom name, such as QueueName, and a string for comparing such names. Two
// resources of one type get the same string if AWS treats them as the same resource. Both results are "" if AWS generates the name, or if
// the name is not known yet.
func FixedName(t *schema.Type, properties map[string]any) (property, name string) {
	key := identity(t)
	if name = customName(key, properties); name == "" {
		return "", ""
	}
	return key[0], name
}

// customName builds a string by which the custom names of two resources can be compared. It joins the values of the properties listed in
// key, such as QueueName. Two resources get the same string only if their names are equal. The result is "" if AWS generates the name, or
// if the name is not known yet.
func customName(key []string, properties map[string]any) string {
	if len(key) == 0 || properties[key[0]] == nil {
		return ""
	}
	var name strings.Builder
	for _, property := range key {
		value := properties[property]
		part, known := jsonvalue.FormatScalar(value)
		if value != nil && !known {
			if part = fingerprint(map[string]any{"": value}); part == "" {
				return ""
			}
		}
		fmt.Fprintf(&name, "\x00%t%s", value != nil, part)
	}
	return name.String()
}

// identity lists the properties that together make a resource unique in AWS, such as a queue's QueueName. It lists only properties that a
// template can set, and the name comes first.
//
// If a template can set every part of the schema's primary identifier, the list consists of those parts. Otherwise it starts with the
// create-only property that names the resource. It continues with the properties that say where that name must be unique: the other parts
// of the identifier or the ARN, and the create-only names of parent resources.
//
// The list is empty for resource types whose names need not be unique, such as an ECS task definition's family or a Lambda layer's name.
func identity(t *schema.Type) []string {
	if t == nil {
		return nil
	}
	if key := resourcetype.Of(t.Name).UniqueBy; key != nil {
		return key
	}
	settable := func(path string) bool { return t.Properties[path] != nil && !t.IsReadOnly([]string{path}) }
	var key []string
	whole := len(t.PrimaryIdentifier) > 0
	for _, path := range t.PrimaryIdentifier {
		if settable(path) {
			key = append(key, path)
		} else {
			whole = false
		}
	}
	if whole {
		slices.SortStableFunc(key, func(a, b string) int { return nameRank(t, a) - nameRank(t, b) })
		return key
	}
	name := nameProperty(t)
	if name == "" {
		return nil
	}
	fields := arnFields(t.ARN)
	// If more than the name identifies the resource, only equal values of all create-only properties prove a collision.
	own := slices.DeleteFunc(slices.Clone(fields), func(f string) bool { return f == "Partition" || f == "Region" || f == "Account" })
	byName := len(own) == 1 && strings.HasSuffix(own[0], "Name")
	guessed := !byName && resourcetype.Of(t.Name).Name.Property == ""
	for _, property := range slices.Sorted(maps.Keys(t.Properties)) {
		inARN := slices.Contains(fields, property) || slices.Contains(fields, property+"Name") || slices.Contains(fields, property+"Id")
		scopes := strings.HasSuffix(property, "Name") && t.Replacement([]string{property}) == schema.ReplaceAlways
		mayScope := guessed && settable(property) && t.Replacement([]string{property}) == schema.ReplaceAlways
		if (inARN || scopes || mayScope) && !slices.Contains(key, property) {
			key = append(key, property)
		}
	}
	key = slices.DeleteFunc(key, func(property string) bool { return property == name })
	return append([]string{name}, key...)
}

// nameProperty returns the create-only property that uniquely names a resource of the type, or "".
func nameProperty(t *schema.Type) string {
	short := t.Name[strings.LastIndex(t.Name, ":")+1:]
	fields := arnFields(t.ARN)
	for _, name := range []string{short + "Name", "Name"} {
		if t.Properties[name] == nil || t.Replacement([]string{name}) != schema.ReplaceAlways {
			continue
		}
		if slices.Contains(fields, name) || slices.Contains(fields, short+"Name") || identifies(t, name, short+"Name", "Name") {
			return name
		}
	}
	return ""
}

// nameRank returns a sort key that puts a resource's name property before its other identifying properties. A name that the template
// may omit comes before the name of a parent. AWS then generates it, so the parent alone identifies nothing.
func nameRank(t *schema.Type, property string) int {
	switch {
	case !slices.Contains(t.Required, property) && namesType(t, property):
		return 0
	case strings.HasSuffix(property, "Name"):
		return 1
	}
	return 2
}

// namesType reports whether a property is the name or the ID of the resource itself, as FilterName is for a MetricFilter.
func namesType(t *schema.Type, property string) bool {
	return slices.ContainsFunc([]string{"name", "id"}, func(suffix string) bool {
		noun, found := strings.CutSuffix(strings.ToLower(property), suffix)
		return found && strings.HasSuffix(strings.ToLower(t.Name), noun)
	})
}

func identifies(t *schema.Type, names ...string) bool {
	named := func(id []string) bool { return len(id) == 1 && slices.Contains(names, id[0]) }
	isAttribute := func(name string) bool { return t.Attributes[name] != nil }
	return slices.ContainsFunc(t.AdditionalIdentifiers, named) || slices.ContainsFunc(names, isAttribute)
}

// arnFields lists the names of the placeholders in an ARN pattern, such as "Region" for ${Region}.
func arnFields(arn string) []string {
	var out []string
	for {
		_, rest, found := strings.Cut(arn, "${")
		if !found {
			return out
		}
		field, after, closed := strings.Cut(rest, "}")
		if !closed {
			return out
		}
		out = append(out, field)
		arn = after
	}
}

// knownRef returns the Ref of a resource that does not exist yet, if that is the custom name that the template gives it. It returns "" for
// a resource whose content others read by that name, because they would try to do so at once.
func knownRef(t *schema.Type, desired map[string]any) string {
	if t == nil {
		return ""
	}
	facts := resourcetype.Of(t.Name)
	name, _ := desired[facts.Name.Property].(string)
	literal := !strings.Contains(name, Mask) && !strings.Contains(name, "{{") && (!facts.Name.Lower || name == strings.ToLower(name))
	if !literal || facts.Ref != nil || facts.ReadByName || !slices.Equal(t.RefPaths(), []string{facts.Name.Property}) {
		return ""
	}
	return name
}
