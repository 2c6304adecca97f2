package drift

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/state"
)

// setter is a resource type whose purpose is to set properties of another resource.
type setter struct {
	// target is the property that names the other resource.
	target string
	sets   []string
}

var setters = map[string]setter{
	"AWS::AutoScaling::LifecycleHook":               {"AutoScalingGroupName", []string{"LifecycleHookSpecificationList"}},
	"AWS::EC2::EIPAssociation":                      {"EIP", []string{"InstanceId"}},
	"AWS::EC2::NetworkInterfaceAttachment":          {"InstanceId", []string{"NetworkInterfaces"}},
	"AWS::EC2::SubnetCidrBlock":                     {"SubnetId", []string{"Ipv6CidrBlock"}},
	"AWS::EC2::VolumeAttachment":                    {"InstanceId", []string{"BlockDeviceMappings", "Volumes"}},
	"AWS::ECS::ClusterCapacityProviderAssociations": {"Cluster", []string{"CapacityProviders", "DefaultCapacityProviderStrategy"}},
	"AWS::Events::EventBusPolicy":                   {"EventBusName", []string{"Policy"}},
	"Custom::LogRetention":                          {"LogGroupName", []string{"RetentionInDays"}},
	"Custom::S3BucketNotifications":                 {"BucketName", []string{"NotificationConfiguration"}},
}

// contentOnly are the CDK's custom resources that work on the contents of a resource and leave its settings alone.
var contentOnly = []string{"Custom::CDKBucketDeployment", "Custom::ECRAutoDeleteImages", "Custom::S3AutoDeleteObjects"}

// setIndirectly lists the properties that get a value when another resource, or AWS, starts to use the resource.
var setIndirectly = map[string][]string{
	"AWS::EC2::EIP":                            {"InstanceId"},
	"AWS::ElastiCache::ReplicationGroup":       {"GlobalReplicationGroupId", "SnapshottingClusterId"},
	"AWS::ElasticLoadBalancingV2::TargetGroup": {"Targets"},
	"AWS::IAM::ManagedPolicy":                  {"Groups", "Roles", "Users"},
	"AWS::RDS::DBCluster":                      {"GlobalClusterIdentifier"},
}

// allSettersListed are the types for which the tables of this package name every resource type that changes them.
var allSettersListed = []string{
	"AWS::DynamoDB::Table", "AWS::EC2::SecurityGroup", "AWS::ECR::Repository", "AWS::EFS::FileSystem", "AWS::Events::EventBus", "AWS::IAM::Group",
	"AWS::IAM::Role", "AWS::IAM::User", "AWS::KMS::Key", "AWS::Lambda::Function", "AWS::Logs::LogGroup", "AWS::S3::Bucket", "AWS::SNS::Topic",
	"AWS::SQS::Queue",
}

// setBy returns the type of a managed resource that sets a property, or "" if there is none. A custom resource counts if its
// properties name both this resource and the property, as the parameters of an AwsCustomResource do.
func (s Subject) setBy(name string) string {
	for _, r := range s.Dependents {
		if known, ok := setters[r.ResourceType]; ok {
			if r.Properties[known.target] == s.PhysicalID && slices.Contains(known.sets, name) {
				return r.ResourceType
			}
		} else if input := s.inputOf(r); strings.Contains(input, `"`+name+`":`) || strings.Contains(input, `\"`+name+`\":`) {
			return r.ResourceType
		}
	}
	return ""
}

// mayBeAddedBy returns who may have added a property that neither the template nor the baseline has, or "" if only a change outside of
// Slipway explains it. A revert would remove the property, so any plausible source counts.
func (s Subject) mayBeAddedBy(name string) string {
	objectLock := s.ResourceType == "AWS::S3::Bucket" && (text(s.Properties["ObjectLockEnabled"]) == text(true) || s.Properties["ObjectLockConfiguration"] != nil)
	if slices.Contains(setIndirectly[s.ResourceType], name) || objectLock && (name == "VersioningConfiguration" || name == "ObjectLockConfiguration") {
		return "AWS"
	}
	if slices.Contains(itemLists, name) || s.shape().isTags([]string{name}) {
		return "" // The items of other resources were already left out.
	}
	service := s.ResourceType[:strings.LastIndex(s.ResourceType, ":")+1]
	for _, r := range s.Dependents {
		sibling := strings.HasPrefix(r.ResourceType, service) && !slices.Contains(allSettersListed, s.ResourceType)
		if _, known := setters[r.ResourceType]; !known && (sibling || s.inputOf(r) != "") {
			return r.ResourceType
		}
	}
	return ""
}

// inputOf returns the properties of a custom resource as JSON if they name this resource, and "" otherwise.
func (s Subject) inputOf(r *state.Resource) string {
	if !isCustom(r) || slices.Contains(contentOnly, r.ResourceType) {
		return ""
	}
	input := map[string]any{}
	for name, value := range r.Properties {
		if name != "ServiceToken" { // The handler is not a target.
			input[name] = value
		}
	}
	if all := text(input); s.PhysicalID != "" && strings.Contains(all, s.PhysicalID) {
		return all
	}
	return ""
}

func isCustom(r *state.Resource) bool {
	return strings.HasPrefix(r.ResourceType, "Custom::") || r.ResourceType == "AWS::CloudFormation::CustomResource"
}
