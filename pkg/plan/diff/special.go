package diff

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// specialCaseReplacement decides whether a change requires a replacement, for the few properties where the schema can't say so. For those,
// the answer depends on the old and the new value. For example, a DynamoDB table is replaced if an attribute definition changes its type.
// ok is false if the schema's answer applies.
func specialCaseReplacement(t *schema.Type, path []string, old, desired map[string]any) (verdict schema.Replacement, ok bool) {
	if t == nil {
		return "", false
	}
	name := path[0]
	switch resourcetype.Of(t.Name).ReplacedWhen(name) {
	case resourcetype.IfRetyped:
		return retypedAttribute(old[name], desired[name]), true
	case resourcetype.IfChanged:
		return schema.ReplaceAlways, true
	case resourcetype.UnlessEnabled:
		if on, ok := jsonvalue.FormatScalar(desired[name]); ok && strings.EqualFold(on, "true") {
			return schema.ReplaceNever, true
		}
		return "", false
	case resourcetype.IfSet:
		if source, known := jsonvalue.FormatScalar(desired[name]); known && source != "" {
			return schema.ReplaceAlways, true
		}
		return "", false
	case resourcetype.IfAddedOrRemoved:
		_, was := old[name]
		_, is := desired[name]
		if was != is {
			return schema.ReplaceAlways, true
		}
		return schema.ReplaceNever, true
	}
	return "", false
}

// retypedAttribute compares the old and new AttributeDefinitions of a DynamoDB table. It returns ReplaceAlways if an existing attribute
// changes its data type, such as from S to N. It returns ReplaceMaybe if the new data type is not known yet.
func retypedAttribute(old, desired any) schema.Replacement {
	if _, unknown := desired.(intrinsic.Unknown); unknown {
		return schema.ReplaceMaybe
	}
	was := attributeTypes(old)
	verdict := schema.ReplaceNever
	for name, typ := range attributeTypes(desired) {
		before, both := was[name]
		if !both {
			continue
		}
		switch typ.(type) {
		case intrinsic.Unknown:
			verdict = moreSevere(verdict, schema.ReplaceMaybe)
		default:
			if typ != before {
				verdict = schema.ReplaceAlways
			}
		}
	}
	return verdict
}

func attributeTypes(v any) map[string]any {
	types := map[string]any{}
	list, _ := v.([]any)
	for _, item := range list {
		m, _ := item.(map[string]any)
		if name, ok := m["AttributeName"].(string); ok {
			switch typ := m["AttributeType"].(type) {
			case string, intrinsic.Unknown:
				types[name] = typ
			}
		}
	}
	return types
}
