package provider

import (
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/diag"
)

// Registry chooses the provider of a resource (docs/state-format.md#state-file). Custom resources have their own provider. An existing
// resource keeps the route that created it. A new resource uses its type's SDK provider if there is one, and otherwise Cloud Control.
//
// If a resource was created by an SDK provider that this release does not have, Cloud Control takes it over where it supports the type.
// Most physical IDs are the same for both.
type Registry struct {
	// Custom serves Custom::* and AWS::CloudFormation::CustomResource.
	Custom Provider
	// Direct serves the types that it has, by type name.
	Direct map[string]Provider
	// Fallback serves the types that neither Direct nor Cloud Control supports. It may be nil. The sandbox sets it, because its direct
	// API simulates the services' own APIs.
	Fallback Provider
	// CloudControl serves every type that Provisionable says Cloud Control can.
	CloudControl  Provider
	Provisionable func(typeName string) bool
	// CloudFormation serves RouteCloudFormation. It may be nil.
	CloudFormation Provider
	// Unhandled returns those of the properties that the type's SDK provider can't set. Nil means that it can set all.
	Unhandled func(typeName string, properties []string) []string
	// Identifier returns Cloud Control's identifier for a resource of an SDK provider, or "" if the request does not determine it. Without it,
	// only the types for which SharesID is true can be handed over.
	Identifier func(Request) string
}

// IsCustom reports whether a type is a custom resource.
func IsCustom(typeName string) bool {
	return strings.HasPrefix(typeName, "Custom::") || typeName == "AWS::CloudFormation::CustomResource"
}

// For returns the provider of a type and its route. recorded is the route in the state, or "" for a new resource. properties is the result of
// Given, or nil for a delete. A create or update goes to Cloud Control if the SDK provider can't set one of the properties. If no provider
// supports the type or a property, the error is a diagnostic, and the engine then asks for RouteCloudFormation.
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
		return handedOver{Provider: r.Direct[typeName], cloudControl: r.CloudControl, identifier: r.Identifier}, RouteSDK, nil
	case len(unhandled) > 0:
		return nil, "", unsettable(typeName, unhandled)
	case r.Direct[typeName] != nil:
		return r.Direct[typeName], RouteSDK, nil
	case elsewhere:
		return r.CloudControl, RouteCloudControl, nil
	case r.Fallback != nil:
		return r.Fallback, RouteSDK, nil
	}
	return nil, "", diag.Diagnostic{
		Severity: diag.Error,
		Summary:  fmt.Sprintf("no provider for resource type %s", typeName),
		Detail:   "Cloud Control cannot provision this type and Slipway has no SDK provider for it",
		Next:     "Remove the resource from the stack, or manage it with another tool and import its id.",
	}
}

// unsettable says that a resource needs a property that its SDK provider can't set.
func unsettable(typeName string, properties []string) error {
	return diag.Diagnostic{
		Severity: diag.Error,
		Summary:  fmt.Sprintf("Slipway can't set %s of %s", strings.Join(properties, ", "), typeName),
		Detail:   "its SDK provider does not have the property, and Cloud Control cannot provision this type",
		Next:     "Remove the property, or manage the resource with another tool and import its id.",
	}
}
