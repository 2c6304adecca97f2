package physical

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// IsPart reports whether a resource names another in a property that makes it a part of that one. Names are unique only within a type, so
// the caller needs other evidence that the two are related, such as a dependency.
func IsPart(part, whole *state.Resource) bool {
	if part == nil || whole == nil {
		return false
	}
	properties := resourcetype.WholeProperties(part.ResourceType)
	if t, known := schema.Lookup(part.ResourceType); known && len(t.PrimaryIdentifier) > 1 && serviceOf(part) == serviceOf(whole) && part.ResourceType != whole.ResourceType {
		properties = append(properties, t.PrimaryIdentifier...)
	}
	return slices.ContainsFunc(properties, func(property string) bool { return namesWhole(part.Properties[property], whole) })
}

// IsDistantPart is IsPart for resources that are not known to be related.
func IsDistantPart(part, whole *state.Resource) bool {
	related := serviceOf(part) == serviceOf(whole) || (serviceOf(part) == "" && len(resourcetype.WholeProperties(whole.ResourceType)) == 0)
	return related && IsPart(part, whole)
}

// PartsOf returns the sorted logical IDs of the direct parts of a resource in its own stack.
func PartsOf(resources map[string]*state.Resource, id string) (ids []string) {
	for other, r := range resources {
		if slices.Contains(r.Dependencies, id) && IsPart(r, resources[id]) {
			ids = append(ids, other)
		}
	}
	slices.Sort(ids)
	return ids
}

// Empties reports whether the delete of a part removes data from the resource that it belongs to.
func Empties(part *state.Resource) bool {
	facts := resourcetype.Of(part.ResourceType)
	retains, _ := jsonvalue.FormatScalar(part.Properties["RetainOnDelete"])
	return facts.EmptiesIfTagged != "" || (facts.ContentOnly && retains == "false")
}

// serviceOf returns "" for a custom resource.
func serviceOf(r *state.Resource) string {
	if words := strings.Split(r.ResourceType, "::"); len(words) == 3 {
		return words[1]
	}
	return ""
}

// namesWhole reports whether a value, or an item of it, is the ID, name or ARN of a resource.
func namesWhole(value any, r *state.Resource) bool {
	if list, isList := value.([]any); isList {
		return slices.ContainsFunc(list, func(item any) bool { return namesWhole(item, r) })
	}
	text, _ := value.(string)
	if text == "" {
		return false
	}
	inARN := strings.HasPrefix(text, "arn:") && (strings.HasSuffix(text, ":"+r.PhysicalID) || strings.HasSuffix(text, "/"+r.PhysicalID))
	if text == r.PhysicalID || inARN {
		return true
	}
	for _, model := range []map[string]any{r.Attributes, r.Properties} {
		for key, known := range model {
			if known == any(text) && isOwnIdentifier(r.ResourceType, key) {
				return true
			}
		}
	}
	return false
}

// isOwnIdentifier reports whether a key such as Arn or TopicName identifies a resource of the type itself.
func isOwnIdentifier(typeName, key string) bool {
	return slices.ContainsFunc([]string{"arn", "id", "identifier", "name"}, func(kind string) bool {
		noun, found := strings.CutSuffix(strings.ToLower(key), kind)
		return found && strings.HasSuffix(strings.ToLower(typeName), noun)
	})
}
