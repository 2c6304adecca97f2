// Package physical translates between the identifiers of a resource: the name or ARN that a user gives, the value of Ref, the primary
// identifier that the registry and Cloud Control use, and the physical ID in the state (docs/state-format.md#physical-ids). The package
// does no I/O, so the caller must read the resource to confirm a guess.
package physical

import (
	"cmp"
	"os"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/internal/util/scalar"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/schema"
)

// Described is a resource as its template describes it, with the properties whose values are known.
type Described struct {
	Type            *schema.Type
	Account, Region string
	Properties      map[string]any
}

// Derived returns the physical ID if it follows from the resource's properties, and otherwise "".
func (d Described) Derived() string {
	choices := resourcetype.Of(d.Type.Name).IDFrom
	if d.Type.Name == "AWS::Route53::RecordSet" && d.Properties["SetIdentifier"] != nil {
		choices = d.Type.PrimaryIdentifier // several sets share zone, name and type
	}
	var parts []string
	for _, choice := range choices {
		part := ""
		for name := range strings.SplitSeq(choice, "/") {
			value := Text(d.Properties[name])
			switch name[0] {
			case '=':
				value = name[1:]
			case '0':
				value, _, _ = strings.Cut(Text(d.Properties[name[1:]]), ",")
			}
			part = cmp.Or(part, value)
		}
		if part == "" {
			return ""
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, "|")
}

// Name returns the name that the template gives the resource, or "" if it gives none.
func (d Described) Name() string {
	if rule, ok := provider.NameRuleOf(d.Type.Name); ok {
		return Text(d.Properties[rule.Property])
	}
	return cmp.Or(d.Derived(), d.identifier(""))
}

// Guesses returns the IDs that the route's provider may use for the resource with the name or ARN called. The likeliest comes first.
func (d Described) Guesses(called string, route provider.Route) []string {
	guesses := []string{called}
	switch {
	case d.Type.Name == queue && !strings.Contains(called, "://"), d.Type.Name == "AWS::EC2::EIP" && !strings.Contains(called, "|"):
		return nil // the ID can only be found by listing the resources
	case called == d.Derived() && route != provider.RouteCloudControl:
		return guesses
	case d.ownID(called) != "" && route != provider.RouteCloudControl:
		return []string{d.ownID(called)}
	case isARN(called) && !d.knownByARN() && d.knownByName():
		whole := strings.TrimSuffix(strings.SplitN(called, ":", 6)[5], ":*")
		rest := whole[strings.IndexAny(whole, ":/")+1:]
		guesses = []string{rest, "/" + rest, whole, Last(whole), called}
		if d.Type.Name == "AWS::SSM::Parameter" && strings.Contains(rest, "/") {
			guesses = guesses[1:2]
		}
	case !isARN(called) && d.knownByARN():
		guesses = []string{d.arn(called), called}
	}
	if len(d.Type.PrimaryIdentifier) > 1 {
		if route == provider.RouteCloudControl {
			guesses = []string{d.identifier(called), called}
		} else {
			guesses = []string{called, d.identifier(called), called[strings.LastIndexByte(called, '|')+1:]}
		}
	}
	return slices.Compact(slices.DeleteFunc(guesses, func(id string) bool { return id == "" }))
}

// ownID converts the value of Ref to the physical ID, for the types where no general rule does. It returns "" for other types.
func (d Described) ownID(ref string) string {
	switch parts := strings.Split(ref, "|"); {
	case d.Type.Name == "AWS::ApiGateway::Account":
		return "ApiGatewayAccount"
	case d.Type.Name == "AWS::AppSync::GraphQLApi":
		return Last(ref)
	case d.Type.Name == "AWS::Glue::Table" && len(parts) == 1:
		return Text(d.Properties["DatabaseName"]) + "|" + ref
	case d.Type.Name == "AWS::WAFv2::WebACL" && len(parts) == 3:
		scope := strings.NewReplacer("CLOUDFRONT", "global", "REGIONAL", "regional").Replace(parts[2])
		return "arn:" + intrinsic.PartitionOf(d.Region) + ":wafv2:" + d.Region + ":" + d.Account + ":" + scope + "/webacl/" + parts[0] + "/" + parts[1]
	}
	return ""
}

func isARN(id string) bool { return strings.HasPrefix(id, "arn:") && strings.Count(id, ":") >= 5 }

// Last returns the name at the end of an ARN or a URL.
func Last(id string) string { return id[strings.LastIndexAny(id, ":/")+1:] }

// Means reports whether an identifier that a service has listed belongs to the resource with the name or ARN called. It is for IDs that
// Guesses can't work out. It matches a URL or ARN that ends with the name, and a composite identifier that has the name as one part and
// agrees with the properties.
func (d Described) Means(listed, called string) bool {
	if parts := strings.Split(listed, "|"); len(parts) > 1 && len(parts) == len(d.Type.PrimaryIdentifier) {
		for i, path := range d.Type.PrimaryIdentifier {
			if cmp.Or(Text(d.Properties[path]), parts[i]) != parts[i] {
				return false
			}
		}
		return slices.Contains(parts, called)
	}
	fields := strings.Split(called, ":")
	if d.Type.Name == queue && isARN(called) {
		return fields[3] == d.Region && strings.HasSuffix(listed, "/"+fields[4]+"/"+fields[5])
	}
	if strings.HasPrefix(d.Type.Name, "AWS::ElasticLoadBalancingV2::") {
		listed = listed[:max(strings.LastIndexByte(listed, '/'), 0)] // the name is the second to last segment
	}
	if _, name, ok := strings.Cut(listed, ":secret:"); ok {
		return name[:max(strings.LastIndexByte(name, '-'), 0)] == called
	}
	return (d.Type.Name == queue || isARN(listed) && d.arn(called) == "") && Last(listed) == called
}

// queue is the type whose identifier is a URL.
const queue = "AWS::SQS::Queue"

// Fits reports whether a resource that was found by a part of an ARN has that ARN. It rejects a resource with the same name in another
// account or region.
func Fits(called string, attributes map[string]any) bool {
	own := Text(attributes["Arn"])
	return !isARN(called) || !isARN(own) || strings.TrimSuffix(own, ":*") == strings.TrimSuffix(called, ":*")
}

// CanonicalID returns the physical ID that a deploy would store, for a resource that its service has also found by a name or an alias.
func (d Described) CanonicalID(id string, attributes map[string]any) string {
	key := d.Type.PrimaryIdentifier
	if d.knownByARN() && !isARN(id) && d.ownID(id)+d.Derived() == "" || d.Type.Name == "AWS::KMS::Key" {
		return cmp.Or(Text(attributes[key[0]]), id)
	}
	return id
}

func (d Described) knownByName() bool {
	key := d.Type.PrimaryIdentifier
	return len(key) == 1 && (d.Type.Properties[key[0]] != nil || strings.HasPrefix(d.Type.Name, "AWS::EC2::"))
}

func (d Described) knownByARN() bool {
	key := d.Type.PrimaryIdentifier
	return len(key) == 1 && strings.HasSuffix(strings.ToLower(key[0]), "arn") || d.Type.Name == "AWS::SecretsManager::Secret"
}

// arn returns the ARN of the resource with a name, or "" if the name is not enough to build it.
func (d Described) arn(name string) string {
	form := d.Type.ARN
	switch d.Type.Name {
	case "AWS::SecretsManager::Secret":
		return "" // the ARN ends with a random suffix
	case "AWS::Events::Rule":
		form = "arn:${Partition}:events:${Region}:${Account}:rule/${Name}"
		name = name[strings.LastIndexByte(name, '|')+1:]
		if bus := Last(Text(d.Properties["EventBusName"])); bus != "" && bus != "default" {
			name = bus + "/" + name
		}
	case "AWS::IAM::ManagedPolicy":
		name = strings.TrimPrefix(Text(d.Properties["Path"]), "/") + name
	}
	known := map[string]string{"Partition": intrinsic.PartitionOf(d.Region), "Region": d.Region, "Account": d.Account}
	open := 0
	arn := os.Expand(form, func(field string) string {
		if known[field] == "" {
			open++
		}
		return cmp.Or(known[field], name)
	})
	if open != 1 {
		return ""
	}
	return arn
}

// identifier builds the primary identifier from the properties. own supplies one part that they lack. It returns "" if it can't.
func (d Described) identifier(own string) string {
	if strings.Contains(own, "|") {
		return own
	}
	var parts []string
	for _, path := range d.Type.PrimaryIdentifier {
		part := Text(d.Properties[path])
		if part == "" {
			part = own
			own = ""
		}
		if part == "" {
			return ""
		}
		parts = append(parts, part)
	}
	if own != "" && !slices.Contains(parts, own) {
		return "" // the properties describe a different resource
	}
	return strings.Join(parts, "|")
}

// Text formats a scalar, or a list of scalars separated by commas. It returns "" for any other value.
func Text(v any) string {
	list, ok := v.([]any)
	if !ok {
		text, _ := scalar.Text(v)
		return text
	}
	return strings.Join(collections.Map(list, Text), ",")
}
