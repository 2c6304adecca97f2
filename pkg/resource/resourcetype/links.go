package resourcetype

import "slices"

// Link describes one way to declare something that has no content of its own and that several resources may declare at once, such as a
// user's membership in a group. It exists while any of them declares it.
type Link struct {
	// Kind names the link. All ways to declare it have the same Kind, and list their values in the same order.
	Kind string
	// List is the property that has one item for each link, if there is one. It may be a list in JSON text.
	List string
	// Single is true if that property is not a list, but the only item.
	Single bool
	// Values identify the link. Each is the name of a property, LinkSelf, LinkItem, or LinkItem followed by the dot-separated path of a
	// field. A "?" at the end marks an optional value.
	Values []string
	// InIAM is true if the link is global, and its names ignore case.
	InIAM bool
	// FailsIfPresent is true if a new resource can't be created while the link exists.
	FailsIfPresent bool
}

// These are the special entries of Link.Values.
const (
	// LinkSelf stands for the physical ID of the resource that declares the link.
	LinkSelf = "@self"
	// LinkItem stands for an item of Link.List.
	LinkItem = "@item"
)

// IsStandalone reports whether the resource only declares the link, and is not one of its ends.
func (l Link) IsStandalone() bool { return !slices.Contains(l.Values, LinkSelf) }

// SkipsDelete reports whether a resource gets no delete request if all its links have to stay. IAM's resources get one without those
// links instead. That changes nothing in AWS, and lets the sandbox drop its record of the resource.
func (l Link) SkipsDelete() bool { return l.IsStandalone() && !l.InIAM }

// These are the values of Link.Kind that several types share.
const (
	membership       = "membership in a group"
	roleAttachment   = "managed policy of a role"
	userAttachment   = "managed policy of a user"
	groupAttachment  = "managed policy of a group"
	lifecycleHook    = "lifecycle hook"
	capacityProvider = "capacity provider of a cluster"
	addressLink      = "association of an Elastic IP address"
	volumeLink       = "attachment of a volume"
)

func iamLink(kind, list string, values ...string) Link {
	return Link{Kind: kind, List: list, Values: values, InIAM: true}
}

func handlerLink(kind string, values ...string) []Link { return []Link{{Kind: kind, Values: values}} }

// links has the links by the type that declares them. The source for custom resources is the code of the handlers in aws-cdk-lib 2.278.
// Each of those accepts a Create for what exists already, and removes it at a Delete, whoever else has declared it.
var links = map[string][]Link{
	"AWS::AutoScaling::AutoScalingGroup": {{
		Kind: lifecycleHook, List: "LifecycleHookSpecificationList", Values: []string{LinkSelf, LinkItem + ".LifecycleHookName"}, FailsIfPresent: true,
	}},
	"AWS::AutoScaling::LifecycleHook": {{Kind: lifecycleHook, Values: []string{"AutoScalingGroupName", "LifecycleHookName"}, FailsIfPresent: true}},
	"AWS::EC2::EIP":                   {{Kind: addressLink, List: "InstanceId", Single: true, Values: []string{LinkSelf, LinkItem}, FailsIfPresent: true}},
	"AWS::EC2::EIPAssociation":        {{Kind: addressLink, Values: []string{"AllocationId", "InstanceId"}, FailsIfPresent: true}},
	"AWS::EC2::Instance": {{
		Kind: volumeLink, List: "Volumes", Values: []string{LinkSelf, LinkItem + ".VolumeId", LinkItem + ".Device"}, FailsIfPresent: true,
	}},
	"AWS::EC2::VolumeAttachment": {{Kind: volumeLink, Values: []string{"InstanceId", "VolumeId", "Device"}, FailsIfPresent: true}},
	"AWS::ECS::Cluster":          {{Kind: capacityProvider, List: "CapacityProviders", Values: []string{LinkSelf, LinkItem}, FailsIfPresent: true}},
	"AWS::ECS::ClusterCapacityProviderAssociations": {{
		Kind: capacityProvider, List: "CapacityProviders", Values: []string{"Cluster", LinkItem}, FailsIfPresent: true,
	}},
	"AWS::IAM::Group": {iamLink(groupAttachment, "ManagedPolicyArns", LinkSelf, LinkItem)},
	"AWS::IAM::ManagedPolicy": {
		iamLink(roleAttachment, "Roles", LinkItem, LinkSelf),
		iamLink(userAttachment, "Users", LinkItem, LinkSelf),
		iamLink(groupAttachment, "Groups", LinkItem, LinkSelf),
	},
	"AWS::IAM::Role": {iamLink(roleAttachment, "ManagedPolicyArns", LinkSelf, LinkItem)},
	"AWS::IAM::User": {
		iamLink(userAttachment, "ManagedPolicyArns", LinkSelf, LinkItem),
		iamLink(membership, "Groups", LinkSelf, LinkItem),
	},
	"AWS::IAM::UserToGroupAddition": {iamLink(membership, "Users", LinkItem, "GroupName")},

	"Custom::AWSCDK-EKS-HelmChart":       handlerLink("Helm release", "ClusterName", "Namespace?", "Release"),
	"Custom::AWSCDK-EKS-KubernetesPatch": handlerLink("Kubernetes patch", "ClusterName", "ResourceNamespace", "ResourceName", "ApplyPatchJson"),
	"Custom::AWSCDK-EKS-KubernetesResource": {{
		Kind: "Kubernetes object", List: "Manifest",
		Values: []string{"ClusterName", LinkItem + ".apiVersion?", LinkItem + ".kind?", LinkItem + ".metadata.namespace?", LinkItem + ".metadata.name?"},
	}},
	// Its Delete is the call that names the policy.
	"Custom::CloudwatchLogResourcePolicy":             handlerLink("resource policy of CloudWatch Logs", "Delete"),
	"Custom::GluePartitionIndex":                      handlerLink("partition index", "DatabaseName", "TableName", "IndexName"),
	"Custom::SyntheticsAutoDeleteUnderlyingResources": handlerLink("function of a canary", "CanaryName"),
	"Custom::VpcRestrictDefaultSG":                    handlerLink("restriction of a default security group", "DefaultSecurityGroupId"),
}

// LinksOf returns the links that a type can declare.
func LinksOf(typeName string) []Link { return links[typeName] }

// OnlyLinks reports whether the resources of a type do nothing but declare links.
func OnlyLinks(typeName string) bool { return slices.ContainsFunc(links[typeName], Link.IsStandalone) }

// IsEventBus reports whether a type is the event bus, whose Policy has statements that separate resources can declare too.
func IsEventBus(typeName string) bool { return typeName == "AWS::Events::EventBus" }

// BusStatement is the type that declares one statement of an event bus's policy.
const BusStatement = "AWS::Events::EventBusPolicy"

// IsAddress reports whether a type is the Elastic IP address.
func IsAddress(typeName string) bool { return typeName == "AWS::EC2::EIP" }

// IsAddressAssociation reports whether a type only associates an Elastic IP address.
func IsAddressAssociation(typeName string) bool { return typeName == "AWS::EC2::EIPAssociation" }
