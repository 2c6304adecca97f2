package resourcetype

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// This file has the facts that are needed to recognize deletion protection, and to destroy a preview (a temporary group of stacks)
// without leaving anything behind.

// protectionSwitches lists the property names that registry schemas use for deletion protection.
var protectionSwitches = []string{
	"DeleteProtection", "DeletionProtection", "DeletionProtectionEnabled", "DisableApiTermination", "TerminationProtectionEnabled",
}

// protectionOff maps each value that enables deletion protection to the value that disables it.
var protectionOff = map[string]any{
	"true": false, "ACTIVE": "INACTIVE", "ENABLED": "DISABLED", "prevent-force-deletion": "none", "prevent-all-deletion": "none",
}

// protectionLists is for types that set deletion protection inside a list property, instead of in a top-level property. It maps each type
// to the name of that list property.
var protectionLists = map[string]string{
	"AWS::DynamoDB::GlobalTable":                "Replicas",
	"AWS::ElasticLoadBalancingV2::LoadBalancer": "LoadBalancerAttributes",
}

// MayProtect reports whether a property can contain a type's deletion protection setting.
func MayProtect(typeName, property string) bool {
	return slices.Contains(protectionSwitches, property) || protectionLists[typeName] == property
}

// Unprotected returns a property value with deletion protection turned off, and reports whether the protection was on. MayProtect must be
// true for the property.
func Unprotected(value any) (_ any, wasOn bool) {
	switch v := value.(type) {
	case []any:
		items := slices.Clone(v)
		for i, item := range v {
			if off, on := Unprotected(item); on {
				items[i] = off
				wasOn = true
			}
		}
		return items, wasOn
	case map[string]any:
		object := maps.Clone(v)
		if v["Key"] == "deletion_protection.enabled" && scalarText(v["Value"]) == "true" {
			object["Value"] = "false"
			return object, true
		}
		// These nested fields can turn on deletion protection: DeletionProtectionEnabled in a replica of a DynamoDB global table, and Mode
		// in a Verified Permissions policy store.
		for _, name := range []string{"DeletionProtectionEnabled", "Mode"} {
			if off, on := Unprotected(v[name]); on {
				object[name] = off
				wasOn = true
			}
		}
		return object, wasOn
	}
	if off, on := protectionOff[scalarText(value)]; on {
		return off, true
	}
	return value, false
}

// BlocksDelete reports whether a property value makes a delete fail. MayProtect must be true for the property. An Auto Scaling group that
// only prevents a forced deletion can still be deleted once it has been scaled in.
func BlocksDelete(value any) bool {
	_, on := Unprotected(value)
	return on && fmt.Sprint(value) != "prevent-force-deletion"
}

// EmptiedBySDK reports whether a type's SDK provider (Slipway's own code for the type) can empty a resource in order to delete it. That
// also works for a resource that Cloud Control has created.
func EmptiedBySDK(typeName string) bool { return typeName == S3Bucket || typeName == ECRRepository }

// DeleteNeedsEmpty reports whether the delete of a bucket or repository fails unless it is empty. It is false if the properties may tell
// the SDK provider to empty it, as the CDK's autoDeleteObjects and emptyOnDelete do.
func DeleteNeedsEmpty(typeName string, properties map[string]any) bool {
	switch typeName {
	case S3Bucket:
		tag := Of("Custom::S3AutoDeleteObjects").EmptiesIfTagged
		return !jsonvalue.Any(properties["Tags"], func(leaf any) bool { return leaf == tag })
	case ECRRepository:
		value, isSet := jsonvalue.SettingText(properties["EmptyOnDelete"])
		return !isSet || value == "false"
	}
	return false
}

// ImplicitLogGroup returns the name of the log group that AWS creates when a resource first writes logs. It returns "" if there is no such
// group or its name is unknown. physicalID may be empty before the resource exists. The result shared is true if the template specifies
// the group, because other resources may then use the group too
// (https://docs.aws.amazon.com/lambda/latest/dg/monitoring-cloudwatchlogs-loggroups.html).
func ImplicitLogGroup(typeName, physicalID string, properties map[string]any) (name string, shared bool) {
	if !Of(typeName).IsFunction {
		return "", false
	}
	if chosen, set := jsonvalue.Field(properties, "LoggingConfig", "LogGroup"); set {
		name, _ = chosen.(string)
		return name, true
	}
	custom, _ := properties["FunctionName"].(string)
	if function := cmp.Or(physicalID, custom); function != "" {
		return "/aws/lambda/" + function, false
	}
	return "", false
}

// IsLogGroup reports whether typeName is the resource type of the log groups that ImplicitLogGroup returns.
func IsLogGroup(typeName string) bool { return typeName == LogGroup }

// HoldsLogs reports whether a type is that of log groups or of log streams.
func HoldsLogs(typeName string) bool {
	return IsLogGroup(typeName) || typeName == "AWS::Logs::LogStream"
}
