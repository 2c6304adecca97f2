package resourcetype

import (
	"cmp"
	"fmt"
	"strings"
)

// SharedSetting is a kind of setting that the handler of a custom resource reads, changes and writes back as a whole. AWS has no
// conditional write for it, so of two handlers that run at once, one loses its change.
type SharedSetting struct {
	Name string
	// Global is true if the stacks of all regions of an account can write the same setting.
	Global bool
}

// SharedSettingOf returns the setting that the handler of a custom resource writes in that way, if there is one. properties is nil if they
// are unknown.
//
// The source is the code of the handlers in aws-cdk-lib 2.278. The others write an object of their own, or add and remove single items.
func SharedSettingOf(typeName string, properties map[string]any) (SharedSetting, bool) {
	managed, set := properties["Managed"]
	mayBeUnmanaged := properties == nil || (set && !strings.EqualFold(fmt.Sprint(managed), "true"))
	switch {
	case typeName == bucketNotifications && mayBeUnmanaged:
		return SharedSetting{Name: "the notifications of a bucket"}, true
	case IsCustom(typeName) && properties["eksClusterId"] != nil && properties["eksNamespace"] != nil && properties["roleName"] != nil:
		// EmrContainersStartJobRun runs `aws emr-containers update-role-trust-policy`. Its custom resource has no type of its own.
		return SharedSetting{Name: "the trust policy of a role", Global: true}, true
	}
	return SharedSetting{}, false
}

// SharedSettingTarget returns the name of the bucket or role that has the shared setting of a custom resource, or "" if it is not known.
func SharedSettingTarget(properties map[string]any) string {
	return strings.ToLower(cmp.Or(plainName(properties["BucketName"]), plainName(properties["roleName"])))
}

// plainName returns a name that is known and has neither a dynamic reference nor a redacted value, or else "".
func plainName(value any) string {
	if name, _ := value.(string); !strings.ContainsAny(name, "{*") {
		return name
	}
	return ""
}
