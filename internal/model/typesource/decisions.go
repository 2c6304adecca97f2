package typesource

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/schema"
)

// decided is what the documentation says where the sources differ about a replacement: the property's page in the
// CloudFormation template reference, "Update requires". internal/tools/difforacle/decisions.md cites the page of each. ok is false
// where the rule of settle stands.
func decided(name, path string) (verdict schema.Replacement, ok bool) {
	switch {
	case slices.Contains(resourcetype.Of(name).ReplacedOnChange, path):
		return schema.ReplaceAlways, true
	case slices.Contains(resourcetype.Of(name).UpdatedInPlace, path):
		return schema.ReplaceNever, true
	case name == "AWS::ECS::Service" && path == "LaunchType":
		return schema.ReplaceMaybe, true
	}
	return "", false
}

// settle decides between the registry and the service specification, whose verdicts for older types stem from the
// resource specification and are not kept up to date:
//
//   - the documentation decides, where it has been consulted (decided);
//   - tags that the registry calls updatable (tagging.tagUpdatable) are updated;
//   - what the registry describes, of a type with an update handler, without calling it create-only in any way, is
//     "maybe": planned as an update, and the service has the last word. Replacing what can be updated loses data;
//   - below a property that the registry calls conditional, its "maybe" stands;
//   - else the stricter verdict.
func (m *merger) settle(t *schema.Type, path string, registry, specification schema.Replacement) schema.Replacement {
	if verdict, ok := decided(t.Name, path); ok {
		return verdict
	}
	if specification != schema.ReplaceAlways || m.reg == nil || !m.reg.provisionable() || !m.reg.has("update") {
		return specification
	}
	switch {
	case path == t.TagProperty && m.reg.Tagging.Updatable != nil && *m.reg.Tagging.Updatable:
		return schema.ReplaceNever
	case registry == schema.ReplaceNever && m.reg.describes(strings.Split(path, "/")):
		return schema.ReplaceMaybe
	case registry == schema.ReplaceMaybe && strings.Contains(path, "/"):
		return schema.ReplaceMaybe
	}
	return specification
}

// describes reports whether the schema knows the path.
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

// documentedInput reports whether a template may set a property although the registry calls it read-only: the
// property's page lists it, and tools write it (SAM).
// https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-resource-appsync-apikey.html
func documentedInput(name, property string) bool {
	return name == "AWS::AppSync::ApiKey" && property == "ApiKeyId"
}
