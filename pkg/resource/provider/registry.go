package provider

import (
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// Registry chooses the provider of a resource (docs/maintainers/state-format.md#state-file). Custom resources have their own provider. A new resource
// uses its type's SDK provider (code that calls the service's own API) if there is one, and otherwise Cloud Control. An existing resource
// stays with whichever of the two created it.
//
// A resource may have been created by an SDK provider that only cdkd has. Cloud Control then manages the resource, if it supports the type.
type Registry struct {
	// Custom serves Custom::* and AWS::CloudFormation::CustomResource.
	Custom Provider
	// Direct maps type names to their SDK providers.
	Direct map[string]Provider
	// Fallback serves the types that neither Direct nor Cloud Control supports. It may be nil. It is set when deploying to the sandbox,
	// Slipway's simulated AWS, which can simulate those types too.
	Fallback Provider
	// CloudControl serves every type for which Provisionable returns true.
	CloudControl  Provider
	Provisionable func(typeName string) bool
	// CloudFormation deploys a resource in a dedicated CloudFormation stack, when For is called with RouteCloudFormation. It may be nil.
	CloudFormation Provider
	// Unhandled returns those of the given properties that Slipway's own code for the resource type (its SDK provider) can't set. If
	// Unhandled is nil, every property is assumed to be supported.
	Unhandled func(typeName string, properties []string) []string
	// Identifier returns the ID by which Cloud Control knows a resource that an SDK provider manages, or "" if the ID can't be derived from
	// the request. Cloud Control needs that ID to take over an update. If Identifier is nil, Cloud Control can take over only the types
	// whose physical ID is also their Cloud Control identifier (see SharesID).
	Identifier func(Request) string
	// ForeignID is Identifier for a resource whose SDK provider only cdkd has. certain is false if the result is a guess. If ForeignID is
	// nil, Cloud Control gets the physical ID.
	ForeignID func(Request) (id string, certain bool)
}

// IsCustom reports whether a type is a custom resource.
func IsCustom(typeName string) bool {
	return strings.HasPrefix(typeName, "Custom::") || typeName == "AWS::CloudFormation::CustomResource"
}

// For returns the provider for a type, and its Route, which says whether that is an SDK provider or Cloud Control. The `recorded` argument
// is the Route that the state has for the resource, or "" for a new resource. The `properties` argument is the result of [Given], or nil
// for a delete.
//
// A create or update goes to Cloud Control if the SDK provider can't set one of the properties. If no provider supports the type or a
// property, For returns a diagnostic as its error. The engine then calls For again with RouteCloudFormation.
func (r *Registry) For(typeName string, recorded Route, properties []string) (Provider, Route, error) {
	var unhandled []string
	if r.Direct[typeName] != nil && r.Unhandled != nil && recorded != RouteCloudControl {
		unhandled = r.Unhandled(typeName, properties)
	}
	elsewhere := r.CloudControl != nil && r.Provisionable != nil && r.Provisionable(typeName)
	leaves := elsewhere && (len(unhandled) > 0 || recorded == RouteHandOver)
	switch {
	case IsCustom(typeName):
		if r.Custom != nil {
			return r.Custom, RouteSDK, nil
		}
	case recorded == RouteCloudFormation:
		if r.CloudFormation != nil {
			return r.CloudFormation, RouteCloudFormation, nil
		}
	case recorded == RouteCloudControl && r.CloudControl != nil:
		return r.CloudControl, RouteCloudControl, nil
	case leaves && (recorded == "" || SharesID(typeName)):
		return r.CloudControl, RouteCloudControl, nil
	case leaves && r.Identifier != nil && r.Direct[typeName] != nil:
		return cloudControlFallback{Provider: r.Direct[typeName], cloudControl: r.CloudControl, identifier: r.Identifier}, RouteSDK, nil
	case len(unhandled) > 0:
		return nil, "", unsettable(typeName, unhandled)
	case r.Direct[typeName] != nil:
		return r.Direct[typeName], RouteSDK, nil
	case elsewhere && r.ForeignID != nil && (recorded == RouteSDK || recorded == RouteHandOver):
		return foreignIDs{Provider: r.CloudControl, identifier: r.ForeignID}, RouteCloudControl, nil
	case elsewhere:
		return r.CloudControl, RouteCloudControl, nil
	case r.Fallback != nil:
		return r.Fallback, RouteSDK, nil
	}
	return nil, "", diag.Diagnostic{
		Severity: diag.Error,
		Code:     "no_provider",
		Summary:  fmt.Sprintf("no provider for resource type %s", typeName),
		Detail:   "Cloud Control cannot provision this type and Slipway has no SDK provider for it",
		Next:     "Remove the resource from the stack, or manage it with another tool and import its id.",
	}
}

// unsettable returns the error for a resource with properties that its SDK provider can't set.
func unsettable(typeName string, properties []string) error {
	return diag.Diagnostic{
		Severity: diag.Error,
		Code:     "unsupported_property",
		Summary:  fmt.Sprintf("Slipway can't set %s of %s", strings.Join(properties, ", "), typeName),
		Detail:   "its SDK provider does not have the property, and Cloud Control cannot provision this type",
		Next:     "Remove the property, or manage the resource with another tool and import its id.",
	}
}
