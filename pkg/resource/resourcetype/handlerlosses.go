package resourcetype

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// This file says which existing data the CDK's own handlers delete in a Create or an Update. The source is their code in aws-cdk-lib 2.278.

const (
	bucketDeployment = "Custom::CDKBucketDeployment"
	logRetention     = "Custom::LogRetention"
	keyPrefix        = "DestinationBucketKeyPrefix"
)

// HandlerLoss says what a handler deletes because of a top-level property. Its Summary quotes no value.
type HandlerLoss struct {
	Property, Summary string
	// Guessed is true if nothing shows that there is data to delete.
	Guessed bool
}

// HandlerTarget returns the property that names the bucket or log group in which the handler of a type deletes data, or "".
func HandlerTarget(typeName string) string {
	switch typeName {
	case bucketDeployment:
		return "DestinationBucketName"
	case logRetention:
		return "LogGroupName"
	}
	return ""
}

// SetsLogRetention reports whether a type is the CDK's custom resource that sets the retention of a log group.
func SetsLogRetention(typeName string) bool { return typeName == logRetention }

// IsHandlerTarget reports whether a handler's target comes into being with a resource of the given type and custom name. A service names a
// log group after the resource that writes to it.
func IsHandlerTarget(handlerType, target, typeName, name string) bool {
	switch {
	case handlerType == bucketDeployment:
		return Of(typeName).StoresFiles && name == target
	case IsLogGroup(typeName):
		return name == target
	}
	service, _, _ := strings.Cut(strings.TrimPrefix(typeName, "AWS::"), "::")
	return strings.HasPrefix(target, "/aws/"+strings.ToLower(service)+"/") && strings.Contains(target+"/", "/"+name+"/")
}

// LossAtNewTarget says what a handler deletes in an existing target that is new to its resource. earlier has the properties of the resource
// that has served that target until now, and is nil if there is none.
func LossAtNewTarget(typeName string, earlier, desired map[string]any) (_ HandlerLoss, found bool) {
	property := HandlerTarget(typeName)
	if typeName == bucketDeployment {
		prunesOthers := prunes(desired) && (earlier == nil || prunesMore(earlier, desired) != "")
		return HandlerLoss{Property: property, Summary: pruning(desired), Guessed: hasNewPrefix(earlier, desired)}, prunesOthers
	}

	const days = "RetentionInDays"
	before, _ := strconv.Atoi(scalarAt(earlier, days))
	now, _ := strconv.Atoi(scalarAt(desired, days))
	keepsEvents := desired[days] == nil || (before > 0 && now >= before)
	return HandlerLoss{Property: property, Summary: "lets the existing events of its log group expire"}, !keepsEvents
}

// hasNewPrefix reports whether a BucketDeployment writes below a prefix that does not contain its earlier one. old may be nil.
func hasNewPrefix(old, desired map[string]any) bool {
	return !strings.HasPrefix(folderOf(old), folderOf(desired))
}

// LossAtOldTarget says what a handler deletes in the target that its resource leaves in an update, or returns "".
func LossAtOldTarget(typeName string, desired map[string]any) string {
	if typeName != bucketDeployment || cmp.Or(scalarAt(desired, "RetainOnDelete"), "true") == "true" {
		return ""
	}
	return "deletes all objects of its previous destination"
}

// LossesOfUpdate returns what a handler deletes in an update that keeps its HandlerTarget.
func LossesOfUpdate(typeName string, old, desired map[string]any) (losses []HandlerLoss) {
	switch typeName {
	case bucketDeployment:
		if property := prunesMore(old, desired); property != "" {
			losses = append(losses, HandlerLoss{Property: property, Summary: pruning(desired), Guessed: hasNewPrefix(old, desired)})
		}
		if loss := LossAtOldTarget(typeName, desired); loss != "" && scalarAt(old, keyPrefix) != scalarAt(desired, keyPrefix) {
			losses = append(losses, HandlerLoss{Property: keyPrefix, Summary: loss})
		}
	case "Custom::AWSCDK-EKS-Cluster":
		if loss := replacesCluster(old["Config"], desired["Config"]); loss != "" {
			losses = append(losses, HandlerLoss{Property: "Config", Summary: loss})
		}
	}
	return losses
}

// notScalar is the text of a value that is not known until the deploy.
const notScalar = "\x00"

// scalarAt returns the value at a dot-separated path as text, which is "" if there is none.
func scalarAt(object any, path string) string {
	v, _ := jsonvalue.Field(object, strings.Split(path, ".")...)
	text, known := jsonvalue.FormatScalar(v)
	if v != nil && !known {
		return notScalar
	}
	return text
}

func prunes(properties map[string]any) bool {
	excludesAll := slices.Contains(jsonvalue.Texts(properties["Exclude"]), "*") && len(jsonvalue.Items(properties["Include"])) == 0
	return !strings.EqualFold(scalarAt(properties, "Prune"), "false") && !excludesAll
}

// folderOf returns the prefix of a BucketDeployment as `aws s3 sync` reads it.
func folderOf(properties map[string]any) string {
	if prefix := strings.TrimSuffix(scalarAt(properties, keyPrefix), "/"); prefix != "" {
		return prefix + "/"
	}
	return ""
}

func pruning(properties map[string]any) string {
	if folderOf(properties) != "" {
		return "deletes the other objects below its prefix (prune: false keeps them)"
	}
	return "deletes the other objects in its bucket (prune: false keeps them)"
}

// prunesMore returns the property through which a BucketDeployment comes to delete objects that it has left alone, or "".
func prunesMore(old, desired map[string]any) string {
	lacksSome := func(list, of any) bool {
		return slices.ContainsFunc(jsonvalue.Items(of), func(item any) bool {
			pattern, known := item.(string)
			return !known || !slices.Contains(jsonvalue.Texts(list), pattern)
		})
	}

	// Patterns are relative to the prefix, and an Include only makes an exception to an Exclude.
	excluded := len(jsonvalue.Items(old["Exclude"])) > 0
	switch {
	case !prunes(desired):
		return ""
	case strings.EqualFold(scalarAt(old, "Prune"), "false"):
		return "Prune"
	case !strings.HasPrefix(folderOf(desired), folderOf(old)), excluded && folderOf(desired) != folderOf(old):
		return keyPrefix
	case lacksSome(desired["Exclude"], old["Exclude"]):
		return "Exclude"
	case excluded && lacksSome(old["Include"], desired["Include"]):
		return "Include"
	}
	return ""
}

// replacesCluster describes the replacement of an EKS cluster for which its handler sees a need, or returns "".
func replacesCluster(old, desired any) (loss string) {
	for _, key := range []struct{ path, unset string }{
		{"name", ""}, {"roleArn", ""}, {"accessConfig.bootstrapClusterCreatorAdminPermissions", "true"}, {"bootstrapSelfManagedAddons", "true"},
	} {
		now := cmp.Or(scalarAt(desired, key.path), key.unset)
		if now == notScalar {
			loss = "may replace the cluster with a new, empty one"
		} else if now != cmp.Or(scalarAt(old, key.path), key.unset) {
			return "replaces the cluster with a new, empty one"
		}
	}
	return loss
}
