package physical

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Identifier returns the parts of a resource's primary identifier, which are needed to import the resource into CloudFormation. If the
// state lacks a part, the second result is the name of that part.
func Identifier(t *schema.Type, r *state.Resource) (parts map[string]string, missing string) {
	key := t.PrimaryIdentifier
	own := strings.Split(r.PhysicalID, "|")
	parts = map[string]string{}
	if r.ProvisionedBy == string(provider.RouteCloudControl) && len(own) == len(key) {
		for i, path := range key {
			parts[path] = own[i]
		}
		return parts, ""
	}
	spare := len(own) == 1
	for i, path := range key {
		known := func(in map[string]any) string {
			if text := Text(in[path]); !strings.Contains(text, "***") && !strings.Contains(text, "{{resolve:") {
				return text
			}
			return ""
		}
		part := cmp.Or(known(r.Attributes), known(r.Properties), known(r.ObservedProperties))
		switch {
		case part != "":
		case path == "AttachmentType" && r.Properties["InternetGatewayId"] != nil:
			part = "IGW"
		case path == "AttachmentType":
			part = "VGW"
		case path == "AnomalyDetectorId": // The state lacks this ID, because the SDK provider derives its own physical ID from the metric.
			return nil, path
		case len(own) == len(key):
			part = own[i]
		case spare:
			part = r.PhysicalID
			spare = false
		default:
			return nil, path
		}
		parts[path] = part
	}
	return parts, ""
}

// CloudControlID returns a resource's Cloud Control identifier, or "" if any part of the identifier is unknown. This function is assigned
// to provider.Registry.Identifier.
func CloudControlID(req provider.Request) string {
	t := req.Schema()
	parts, missing := Identifier(t, &state.Resource{PhysicalID: req.PhysicalID, Properties: req.Previous, Attributes: req.Attributes})
	if missing != "" {
		return ""
	}
	ordered := make([]string, len(t.PrimaryIdentifier))
	for i, path := range t.PrimaryIdentifier {
		ordered[i] = parts[path]
	}
	return strings.Join(ordered, "|")
}

// ForeignID returns the Cloud Control identifier of a resource that an SDK provider of cdkd has created, or "" if it is unknown. certain
// is false if the physical ID stands in for a part that AWS assigns, because cdkd may have stored a name there.
func ForeignID(req provider.Request) (id string, certain bool) {
	t := req.Schema()
	if len(t.PrimaryIdentifier) == 0 {
		return req.PhysicalID, true
	}

	id = CloudControlID(req)
	if strings.EqualFold(id, req.PhysicalID) { // AWS has put a name into lower case.
		id = req.PhysicalID
	}

	certain = id != ""
	for _, path := range t.PrimaryIdentifier {
		if cmp.Or(Text(req.Attributes[path]), Text(req.Previous[path])) != "" {
			continue
		}

		isName := t.Properties[path] != nil && !slices.Contains(t.ReadOnly, path)
		if isName && isARN(id) && !strings.HasSuffix(strings.ToLower(path), "arn") {
			id = Last(id)
		}
		certain = certain && isName && len(t.PrimaryIdentifier) == 1
	}
	return id, certain
}

// Keys returns strings that identify a resource within its account, whichever tool or provider created it. If two state entries have one of
// these strings in common, they are the same resource. The result is nil for a custom resource, because its handler may return the same ID
// for all resources. It is also nil for a region-wide setting, because several stacks may declare the same setting.
func Keys(region string, r *state.Resource) []string {
	keys := keysAsWritten(region, r)
	for i, key := range keys {
		keys[i] = resourcetype.CanonicalKey(r.ResourceType, key)
	}
	return keys
}

// keysAsWritten returns the keys of a resource in the spelling of its entry.
func keysAsWritten(region string, r *state.Resource) []string {
	if provider.IsCustom(r.ResourceType) {
		return nil
	}
	if resourcetype.HasGlobalID(r.ResourceType) {
		region = ""
	}
	if resourcetype.Of(r.ResourceType).Identity.IsRegionSetting {
		// Many stacks may declare this setting. For example, the CDK adds API Gateway's account settings to every stack with an API.
		return nil
	}
	prefix := resourcetype.Canonical(r.ResourceType) + " " + partition.Region(region) + " "
	var keys []string
	for _, s := range slot.Of(partition.Region(region), r.ResourceType, r.ResolvedProperties()) {
		if s.Shared {
			return nil
		}
		if !s.Secret {
			keys = append(keys, s.Key)
		}
	}
	if resourcetype.Of(r.ResourceType).Identity.NotUnique {
		return keys
	}
	if facts := resourcetype.Of(r.ResourceType); facts.Identity.IsRandomARN && facts.ReadByName {
		// Release 0.4.0 could import such a resource with its name as the physical ID.
		if name := Text(r.Properties["Name"]); name != "" && strings.Contains(r.PhysicalID, name) {
			keys = append(keys, prefix+name)
		}
	}
	t, known := schema.Lookup(r.ResourceType)
	if !known || len(t.PrimaryIdentifier) == 0 {
		return []string{prefix + r.PhysicalID}
	}
	parts, missing := Identifier(t, r)
	if missing != "" || len(parts) == 1 {
		// The key includes the API's ID, because different APIs may have stages with the same name.
		keys = append(keys, prefix+Text(r.Properties["ApiId"])+r.PhysicalID)
	}
	if missing == "" {
		prefix += Text(r.Properties["ApiId"])
		for _, path := range t.PrimaryIdentifier {
			prefix += parts[path] + "|"
		}
		keys = append(keys, strings.TrimSuffix(prefix, "|"))
	}
	return slices.Compact(keys)
}

// SameID reports whether two entries have the same type, physical ID and parent, as the copies of one entry do. Unlike Same, it does not
// equate a name with its ARN or a table with a global table, and it also holds for custom resources. It is false if either entry is nil.
func SameID(a, b *state.Resource) bool {
	return a != nil && b != nil && a.PhysicalID == b.PhysicalID && a.ResourceType == b.ResourceType &&
		!provider.Namesakes(a.ResourceType, a.Properties, b.Properties)
}

// Same reports whether two entries of one account and region are known to mean one resource, whichever tool or provider wrote them.
func Same(region string, a, b *state.Resource) bool {
	if !strings.Contains(a.PhysicalID, b.PhysicalID) && !strings.Contains(b.PhysicalID, a.PhysicalID) {
		return false
	}
	if a.PhysicalID != b.PhysicalID && strings.HasPrefix(a.PhysicalID, "arn:") == strings.HasPrefix(b.PhysicalID, "arn:") {
		return false
	}
	if resourcetype.Canonical(a.ResourceType) != resourcetype.Canonical(b.ResourceType) || provider.Namesakes(a.ResourceType, a.Properties, b.Properties) {
		return false
	}
	keys := Keys(region, a)
	return slices.ContainsFunc(Keys(region, b), func(key string) bool { return slices.Contains(keys, key) })
}

// AsRecorded returns desired properties that name the resource's parent as its entry does, if the physical ID proves that it is the same
// parent. The new spelling would otherwise replace the resource with itself. was may be nil.
func AsRecorded(was *state.Resource, desired map[string]any) map[string]any {
	if was == nil {
		return desired
	}
	facts := resourcetype.Of(was.ResourceType)
	id, _ := desired[facts.ParentByID].(string)
	byName := was.Properties[facts.ParentByName]
	if id == "" || byName == nil || Text(desired["Name"]) != Text(was.Properties["Name"]) || !slices.Contains(strings.Split(was.PhysicalID, "|"), id) {
		return desired
	}
	return collections.Merge(collections.Omit(desired, facts.ParentByID), map[string]any{facts.ParentByName: byName})
}
