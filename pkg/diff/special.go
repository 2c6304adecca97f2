package diff

import (
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/util/scalar"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/schema"
)

// specialCaseReplacement returns the replacement behavior for special-case properties. Whether these properties require replacement depends on their old
// and new values, and the schema can't express such rules. ok is false if the behavior from the schema applies.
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
	case resourcetype.UnlessVPC:
		if onlyVPC(old[name]) && onlyVPC(desired[name]) {
			return schema.ReplaceMaybe, true
		}
		return schema.ReplaceAlways, true
	case resourcetype.UnlessEnabled:
		if on, ok := scalar.Format(desired[name]); ok && strings.EqualFold(on, "true") {
			return schema.ReplaceNever, true
		}
		return "", false
	case resourcetype.IfSet:
		if source, known := scalar.Format(desired[name]); known && source != "" {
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

func onlyVPC(domain any) bool {
	name, stated := scalar.Format(domain)
	return domain == nil || stated && name == "vpc"
}

// retypedAttribute returns ReplaceAlways if an existing attribute definition changes its type, and ReplaceMaybe if the new type is
// unknown.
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
