package physical

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/slot"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Identifier is the primary identifier of a recorded resource, by part: what an import into CloudFormation asks for. missing names
// a part that the record does not tell.
func Identifier(t *schema.Type, r *state.Resource) (parts map[string]string, missing string) {
	key, own := t.PrimaryIdentifier, strings.Split(r.PhysicalID, "|")
	parts = map[string]string{}
	if r.ProvisionedBy == string(provider.RouteCloudControl) && len(own) == len(key) {
		for i, path := range key {
			parts[path] = own[i]
		}
		return parts, ""
	}
	spare := len(own) == 1
	for i, path := range key {
		told := func(in map[string]any) string {
			if text := Text(in[path]); !strings.Contains(text, "***") && !strings.Contains(text, "{{resolve:") {
				return text
			}
			return ""
		}
		part := cmp.Or(told(r.Attributes), told(r.Properties), told(r.ObservedProperties))
		switch {
		case part != "":
		case path == "AttachmentType" && r.Properties["InternetGatewayId"] != nil:
			part = "IGW"
		case path == "AttachmentType":
			part = "VGW"
		case len(own) == len(key):
			part = own[i]
		case spare:
			part, spare = r.PhysicalID, false
		default:
			return nil, path
		}
		parts[path] = part
	}
	return parts, ""
}

// CloudControlID is provider.Registry.Identifier.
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

// Keys tell resources of an account apart, whoever has recorded them and by which route: two records that share a key are of one
// resource. A custom resource has none, since its handler may call all the same, and neither has a slot that may have several holders.
func Keys(region string, r *state.Resource) []string {
	if provider.IsCustom(r.ResourceType) {
		return nil
	}
	service, _, _ := strings.Cut(strings.TrimPrefix(r.ResourceType, "AWS::"), "::")
	if slices.Contains([]string{"IAM", "S3", "Route53", "CloudFront", "Organizations"}, service) {
		region = ""
	}
	if r.ResourceType == "AWS::ApiGateway::Account" {
		return nil // a setting of the region, which the CDK gives to every stack with an API
	}
	prefix := r.ResourceType + " " + state.Region(region) + " "
	var keys []string
	for _, s := range slot.Of(state.Region(region), r.ResourceType, r.Properties) {
		if s.Shared {
			return nil
		}
		if !s.Secret {
			keys = append(keys, s.Key)
		}
	}
	if r.ResourceType == "AWS::IAM::Policy" {
		return keys // its physical ID is only its name, which many roles may use
	}
	t, known := schema.Lookup(r.ResourceType)
	if !known || len(t.PrimaryIdentifier) == 0 {
		return []string{prefix + r.PhysicalID}
	}
	parts, missing := Identifier(t, r)
	if missing != "" || len(parts) == 1 {
		keys = append(keys, prefix+Text(r.Properties["ApiId"])+r.PhysicalID) // every API may have a stage of one name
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
