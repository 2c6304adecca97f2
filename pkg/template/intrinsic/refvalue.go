package intrinsic

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Ref returns the value of Ref for a resource: its physical ID, or the part or attribute that CloudFormation documents for the type
// (docs/maintainers/state-format.md#physical-ids; "Return values" of each type's page in
// https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-template-resource-type-ref.html). ok is false if the state
// lacks the value.
func Ref(scope *Scope, r Resource) (value any, ok bool) {
	v, problem := refValue(scope, r)
	return v, problem == ""
}

// refValue returns the value of Ref, or a message that says why there is no value. Normally the resource type's schema says how to derive
// the value from the physical ID. Some types have their own rule instead, because their physical ID, as other tools and the service's own
// API use it, differs from the identifier in the schema.
func refValue(scope *Scope, r Resource) (v any, problem string) {
	if scope == nil {
		scope = &Scope{}
	}
	if r.PhysicalID == "" {
		return nil, "no physical ID is recorded"
	}
	if r.RecordedRef != "" {
		return r.RecordedRef, ""
	}
	facts := resourcetype.Of(r.Type)
	if facts.Ref != nil {
		if ref, ok := facts.Ref(r.deployed(scope.Pseudo)); ok {
			return ref, ""
		}
	}
	if facts.RefIsAttribute {
		if t, ok := scope.lookupSchema(r.Type); ok {
			return refFromAttribute(r, t.RefProperty)
		}
	}
	return schemaRef(scope, r)
}

// refFromAttribute returns the Ref value for a resource type whose Ref equals one of its attributes. If the stack's state lacks that
// attribute, it returns the physical ID instead, or the first part of a compound ID such as "a|b". That first part is not an ARN, so in
// that case it returns an error message if the attribute is an ARN.
func refFromAttribute(r Resource, attribute string) (any, string) {
	if v, ok := r.Attributes[attribute]; ok && v != nil {
		return v, ""
	}
	if strings.Contains(r.PhysicalID, "|") {
		if !strings.HasSuffix(attribute, "Arn") {
			return r.PhysicalID[:strings.IndexByte(r.PhysicalID, '|')], ""
		}
		return nil, "the attribute " + attribute + " is not recorded"
	}
	return r.PhysicalID, ""
}

// deployed converts a resource to the form that the type-specific rules in package resourcetype take.
func (r Resource) deployed(p Pseudo) resourcetype.Deployed {
	return resourcetype.Deployed{
		PhysicalID: r.PhysicalID, Properties: r.Properties, Attributes: r.Attributes, Observed: r.Observed,
		Partition: p.Partition, Region: p.Region, Account: p.AccountID, URLSuffix: p.URLSuffix,
	}
}

// schemaRef builds a Ref value as the resource type's schema describes it. The value may consist of several properties, which come from the
// Cloud Control identifier or from the stack's state. They are joined with "|", or filled into a pattern from the schema. The fallback is
// the physical ID.
func schemaRef(scope *Scope, r Resource) (any, string) {
	t, ok := scope.lookupSchema(r.Type)
	if !ok {
		return r.PhysicalID, ""
	}
	paths := t.RefPaths()
	if len(paths) == 0 {
		return r.PhysicalID, ""
	}
	values := map[string]string{}
	for _, path := range paths {
		if later, unknown := r.Attributes[path].(Unknown); unknown {
			return later, ""
		}
		v := refPart(scope, t, r, path)
		switch {
		case v != "":
			values[path] = v
		case len(paths) == 1 && strings.Contains(r.PhysicalID, "|") && !slices.Contains(t.PrimaryIdentifier, path):
			return nil, "the attribute " + path + " is not recorded"
		default:
			return r.PhysicalID, ""
		}
	}
	if t.RefTemplate != "" {
		filled, _ := fillTemplate(scope.Pseudo, t.RefTemplate, func(field string) string { return values[field] })
		return filled, ""
	}
	parts := make([]string, len(paths))
	for i, path := range paths {
		parts[i] = values[path]
	}
	return strings.Join(parts, "|"), ""
}

// refPart returns the value of one of the properties that make up a resource's Ref value, or "" if it is not available.
func refPart(scope *Scope, t *schema.Type, r Resource, path string) string {
	if part, ok := identifierPart(t, r.PhysicalID, path); ok {
		return part
	}
	// Prefer the attribute, which AWS returned. A property is only the requested value.
	if v, _ := r.Attributes[path].(string); v != "" {
		return v
	}
	if !strings.Contains(r.PhysicalID, "|") {
		return ""
	}
	if v := r.deployed(scope.Pseudo).Recorded(path); v != "" {
		return v
	}
	if len(t.RefPaths()) > 1 || len(t.PrimaryIdentifier) < 2 {
		return ""
	}
	// The physical ID may have fewer "|"-separated parts than the schema's primary identifier. Its first part can still be used for the
	// identifier's first property, and its last part for the last property.
	switch at := slices.Index(t.PrimaryIdentifier, path); at {
	case -1:
		v, _ := schemaAttribute(scope, r, path)
		text, _ := v.(string)
		return text
	case 0:
		first, _, _ := strings.Cut(r.PhysicalID, "|")
		return first
	case len(t.PrimaryIdentifier) - 1:
		return r.PhysicalID[strings.LastIndexByte(r.PhysicalID, '|')+1:]
	}
	return ""
}

// identifierPart extracts the value of the named property from a Cloud Control identifier such as "a|b". It returns false if the property
// is not part of the resource type's primary identifier, or if id has the wrong number of parts.
func identifierPart(t *schema.Type, id, name string) (string, bool) {
	parts := strings.Split(id, "|")
	if len(parts) != len(t.PrimaryIdentifier) {
		return "", false
	}
	for i, path := range t.PrimaryIdentifier {
		if path == name || strings.ReplaceAll(path, "/", ".") == name {
			return parts[i], true
		}
	}
	return "", false
}

func (s *Scope) lookupSchema(typ string) (*schema.Type, bool) {
	if s == nil || s.Schema == nil {
		return schema.Lookup(typ)
	}
	return s.Schema(typ)
}
