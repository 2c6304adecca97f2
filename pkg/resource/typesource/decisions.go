package typesource

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// documentedReplacement returns what AWS's documentation says about whether changing a property replaces the resource. It covers properties
// on which the registry and the CDK's service specification disagree. The verdict comes from "Update requires" on the property's page in
// the CloudFormation template reference, and internal/tools/difforacle/decisions.md cites each page. For any other property, ok is false,
// and the general rules of chooseReplacement apply.
func documentedReplacement(name, path string) (verdict schema.Replacement, ok bool) {
	switch {
	case slices.Contains(resourcetype.Of(name).ReplacedOnChange, path):
		return schema.ReplaceAlways, true
	case slices.Contains(resourcetype.Of(name).UpdatedInPlace, path):
		return schema.ReplaceNever, true
	case slices.Contains(resourcetype.Of(name).MayReplaceOnChange, path):
		return schema.ReplaceMaybe, true
	}
	return "", false
}

// chooseReplacement decides whether a change replaces the resource, given the verdicts of the registry and the service specification. For
// older types, the specification's verdicts come from CloudFormation's legacy resource specification and are not kept up to date. The first
// rule that applies wins:
//
//   - AWS's documentation decides for the properties that documentedReplacement lists.
//   - The specification decides if the type is missing from the registry, or if the type's registry schema has no update handler.
//   - Tags that the registry calls updatable (tagging.tagUpdatable) are updated in place.
//   - A property is "maybe" if the registry describes it without calling it create-only in any way. It is planned as an update and the
//     service decides, because an unnecessary replacement loses data. For a type without public handlers this applies only to top-level
//     properties, because its schema never lists a nested path.
//   - A path below a property that the registry calls conditionally create-only stays "maybe".
//   - Otherwise the stricter verdict wins.
func (m *merger) chooseReplacement(t *schema.Type, path string, registry, specification schema.Replacement) schema.Replacement {
	if verdict, ok := documentedReplacement(t.Name, path); ok {
		return verdict
	}
	if specification != schema.ReplaceAlways || m.reg == nil || m.reg.provisionable() && !m.reg.has("update") {
		return specification
	}
	switch {
	case !m.reg.provisionable() && strings.Contains(path, "/"):
		return specification
	case path == t.TagProperty && m.reg.Tagging.Updatable != nil && *m.reg.Tagging.Updatable:
		return schema.ReplaceNever
	case registry == schema.ReplaceNever && m.reg.describes(strings.Split(path, "/")):
		return schema.ReplaceMaybe
	case registry == schema.ReplaceMaybe && strings.Contains(path, "/"):
		return schema.ReplaceMaybe
	}
	return specification
}

// describes reports whether the resource type's registry schema has a property at the given path.
func (t *regType) describes(path []string) bool {
	at := &t.regSchema
	for _, segment := range path {
		at, _ = t.resolve(at)
		if segment == "*" {
			at = t.element(at)
		} else {
			at = t.child(at, segment)
		}
		if at == nil {
			return false
		}
	}
	return true
}
