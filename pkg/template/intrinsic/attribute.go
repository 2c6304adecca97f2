package intrinsic

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// Attribute returns the value of Fn::GetAtt for a resource. It tries these sources in order (docs/maintainers/state-format.md#physical-ids):
//
//  1. the attribute with exactly that name in the state, which includes "Outputs.Name" of a nested stack;
//  2. the attributes in the state, with the name read as a dotted path;
//  3. the type's rules, which derive the value from the physical ID, the account and the region;
//  4. the type's schema: a property that Fn::GetAtt may read, a part of the identifier, or the ARN template.
//
// Attribute never falls back to the physical ID, because a plausible but wrong value would reach AWS. ok is false if no source has the
// attribute.
func Attribute(scope *Scope, r Resource, name string) (value any, ok bool) {
	if v, ok := r.Attributes[name]; ok && v != nil {
		return recordedShape(r.Type, name, v), true
	}
	if v, ok := nested(r.Attributes, name); ok {
		return v, true
	}
	if r.PhysicalID == "" {
		return nil, false
	}
	if v := resourcetype.Of(r.Type).DeriveAttribute(r.deployed(scope.Pseudo), name); v != nil {
		return v, true
	}
	return schemaAttribute(scope, r, name)
}

// recordedShape converts an attribute from an older state file to the type that AWS documents. For example, a hosted zone's NameServers is
// a list, but older state files store it as a comma-separated string.
func recordedShape(typ, name string, v any) any {
	if s, ok := v.(string); ok && slices.Contains(resourcetype.Of(typ).JoinedAttributes, name) {
		var out []any
		for _, part := range strings.Split(s, ",") {
			out = append(out, strings.TrimSpace(part))
		}
		return out
	}
	return v
}

// nested looks up a name such as "Endpoint.Address" in nested objects. A key may itself contain dots, so it tries the key
// "Endpoint.Address" first, and then the key "Address" inside "Endpoint".
func nested(m map[string]any, name string) (any, bool) {
	for i := len(name); i > 0; i = strings.LastIndexByte(name[:i], '.') {
		v, ok := m[name[:i]]
		if !ok || v == nil {
			continue
		}
		if i == len(name) {
			return v, true
		}
		if inner, isMap := v.(map[string]any); isMap {
			if v, ok := nested(inner, name[i+1:]); ok {
				return v, true
			}
		}
	}
	return nil, false
}

// schemaAttribute derives an attribute from the registry schema of the type.
func schemaAttribute(scope *Scope, r Resource, name string) (any, bool) {
	t, ok := scope.lookupSchema(r.Type)
	if !ok {
		return nil, false
	}
	if !t.IsAttribute(name) {
		return nil, false
	}
	if t.PropertiesReadable {
		for _, from := range []map[string]any{r.Properties, r.Observed} {
			if v, ok := nested(from, name); ok {
				return v, true
			}
		}
	}
	if part, ok := identifierPart(t, r.PhysicalID, name); ok && plausible(name, part) {
		return part, true
	}
	if name == "Arn" && t.ARN != "" {
		if strings.HasPrefix(r.PhysicalID, "arn:") {
			return r.PhysicalID, true
		}
		return fillARN(scope.Pseudo, r, t.ARN, func(field string) (string, bool) { return identifierPart(t, r.PhysicalID, field) })
	}
	return nil, false
}

// plausible reports whether a part of a physical ID could be the value of the named attribute. For example, the value of "TopicArn" must
// start with "arn:". The check is needed because different providers store different ID formats for the same resource type.
func plausible(name, part string) bool {
	switch {
	case strings.HasSuffix(name, "Arn") || strings.HasSuffix(name, "ARN"):
		return strings.HasPrefix(part, "arn:")
	case strings.HasSuffix(name, "Url") || strings.HasSuffix(name, "URL"):
		return strings.HasPrefix(part, "http://") || strings.HasPrefix(part, "https://")
	}
	return part != ""
}

// fillARN fills the placeholders of an ARN pattern, such as ${QueueName}. It takes each value from the resource's identifier, or else from
// the resource's entry in the stack's state.
func fillARN(p Pseudo, r Resource, pattern string, part func(string) (string, bool)) (any, bool) {
	filled, ok := fillTemplate(p, pattern, func(field string) string {
		if value, ok := part(field); ok {
			return value
		}
		return r.deployed(p).Recorded(field)
	})
	if !ok {
		return nil, false
	}
	return filled, true
}

// fillTemplate fills the placeholders of a template like "arn:${Partition}:sqs:${Region}:${Account}:${QueueName}". ok is false when
// one of them has no value.
func fillTemplate(p Pseudo, pattern string, value func(field string) string) (filled string, ok bool) {
	var out strings.Builder
	for {
		start := strings.Index(pattern, "${")
		if start < 0 {
			break
		}
		length := strings.IndexByte(pattern[start:], '}')
		if length < 0 {
			return "", false
		}
		field := pattern[start+2 : start+length]
		out.WriteString(pattern[:start])
		pattern = pattern[start+length+1:]
		v := ""
		switch field {
		case "Partition":
			v = p.Partition
		case "Region":
			v = p.Region
		case "Account":
			v = p.AccountID
		default:
			v = value(field)
		}
		if v == "" {
			return "", false
		}
		out.WriteString(v)
	}
	out.WriteString(pattern)
	return out.String(), true
}
