package physical

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// IsPart reports whether a resource names another in a property that makes it a part of that one. Names are unique only within a type, and
// not every property says which type it names. So the caller needs other evidence that the two are related, such as a dependency.
func IsPart(part, whole *state.Resource) bool {
	if part == nil || whole == nil {
		return false
	}
	properties := resourcetype.WholeProperties(part.ResourceType)
	if t, known := schema.Lookup(part.ResourceType); known && len(t.PrimaryIdentifier) > 1 && serviceOf(part) == serviceOf(whole) && part.ResourceType != whole.ResourceType {
		properties = append(properties, t.PrimaryIdentifier...)
	}
	return slices.ContainsFunc(properties, func(property string) bool {
		return namesWhole(part.Properties[property], whole, mayName(part, property, whole))
	})
}

// mayName reports whether a property of a part can hold the ID or name of a resource like whole. Unless the table of parts has the type,
// the property's name says it: the Bucket of a bucket policy is an AWS::S3::Bucket, and an ApiId may also be that of a GraphQLApi.
func mayName(part *state.Resource, property string, whole *state.Resource) bool {
	if typeName := resourcetype.WholeType(part.ResourceType, property); typeName != "" {
		return whole.ResourceType == typeName
	}
	noun := strings.TrimSuffix(property, "s")
	for _, kind := range []string{"Arn", "ARN", "Id", "Identifier", "Name"} {
		noun = strings.TrimSuffix(noun, kind)
	}
	if _, isType := schema.Lookup("AWS::" + serviceOf(part) + "::" + noun); isType {
		return serviceOf(whole) == serviceOf(part) && strings.HasSuffix(whole.ResourceType, noun)
	}
	// A resource that has the ID of its own whole, as a bucket's policy does, is not what that ID names.
	return !slices.ContainsFunc(resourcetype.WholeProperties(whole.ResourceType), func(own string) bool {
		return whole.Properties[own] == any(whole.PhysicalID)
	})
}

// IsDistantPart is IsPart for resources that are not known to be related.
func IsDistantPart(part, whole *state.Resource) bool {
	related := serviceOf(part) == serviceOf(whole) || serviceOf(part) == ""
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

// Empties reports whether the delete of a part removes data from the resource that it belongs to. part may be nil.
func Empties(part *state.Resource) bool {
	if part == nil {
		return false
	}
	setting := resourcetype.Of(part.ResourceType).EmptiesIf
	value, isSet := jsonvalue.SettingText(part.ResolvedProperties()[setting[0]])
	return OnlyEmpties(part) || (isSet && value == setting[1])
}

// MayEmpty reports whether Empties can be true for a resource of a type.
func MayEmpty(typeName string) bool {
	facts := resourcetype.Of(typeName)
	return facts.EmptiesIfTagged != "" || facts.EmptiesIf[0] != ""
}

// OnlyEmpties reports whether a part exists only to empty a store before that is deleted.
func OnlyEmpties(part *state.Resource) bool {
	return resourcetype.Of(part.ResourceType).EmptiesIfTagged != ""
}

// StoreOf returns the type and the name of the store that a part empties.
func StoreOf(part *state.Resource) (typeName, name string) {
	for _, property := range resourcetype.WholeProperties(part.ResourceType) {
		if typeName := resourcetype.WholeType(part.ResourceType, property); typeName != "" {
			return typeName, Text(part.Properties[property])
		}
	}
	return "", ""
}

// serviceOf returns "" for a custom resource.
func serviceOf(r *state.Resource) string {
	if words := strings.Split(r.ResourceType, "::"); len(words) == 3 {
		return words[1]
	}
	return ""
}

// namesWhole reports whether a value, or an item of it, is the ID, name or ARN of a resource. An ARN includes a type, so it counts
// even if the value is not expected to name the resource's type.
func namesWhole(value any, r *state.Resource, expected bool) bool {
	if list, isList := value.([]any); isList {
		return slices.ContainsFunc(list, func(item any) bool { return namesWhole(item, r, expected) })
	}
	text, _ := value.(string)
	if text == "" || (!expected && !isARN(text)) {
		return false
	}
	inARN := expected && strings.HasPrefix(text, "arn:") && (strings.HasSuffix(text, ":"+r.PhysicalID) || strings.HasSuffix(text, "/"+r.PhysicalID))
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
