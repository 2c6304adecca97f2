package resourcetype

import (
	"cmp"
	"slices"
	"strings"
)

// wholes has the properties that name a resource which this one can't outlive, where neither a slot nor the primary identifier says so.
// The source is the reference page of that resource's Delete operation, which either deletes this one too or fails while it exists.
var wholes = map[string][]string{
	"AWS::Amplify::Branch":                                        {"AppId"},
	"AWS::Amplify::Domain":                                        {"AppId"},
	"AWS::ApiGateway::Resource":                                   {"ParentId"},
	"AWS::ApiGateway::UsagePlanKey":                               {"KeyId", "UsagePlanId"},
	"AWS::ApiGatewayV2::ApiMapping":                               {"ApiId"},
	"AWS::AppSync::ChannelNamespace":                              {"ApiId"},
	"AWS::AppSync::DataSource":                                    {"ApiId"},
	"AWS::AppSync::FunctionConfiguration":                         {"ApiId"},
	"AWS::AppSync::Resolver":                                      {"ApiId"},
	"AWS::AutoScaling::ScalingPolicy":                             {"AutoScalingGroupName"},
	"AWS::AutoScaling::WarmPool":                                  {"AutoScalingGroupName"},
	"AWS::Bedrock::PromptVersion":                                 {"PromptArn"},
	"AWS::BedrockAgentCore::RuntimeEndpoint":                      {"AgentRuntimeId"},
	"AWS::DocDB::DBInstance":                                      {"DBClusterIdentifier"},
	"AWS::EC2::ClientVpnAuthorizationRule":                        {"ClientVpnEndpointId"},
	"AWS::EC2::FlowLog":                                           {"ResourceId"},
	"AWS::EC2::NetworkAclEntry":                                   {"NetworkAclId"},
	"AWS::EC2::SubnetRouteTableAssociation":                       {"RouteTableId"},
	"AWS::EFS::AccessPoint":                                       {"FileSystemId"},
	"AWS::EFS::MountTarget":                                       {"FileSystemId"},
	"AWS::EKS::Nodegroup":                                         {"ClusterName"},
	"AWS::ElasticLoadBalancingV2::Listener":                       {"LoadBalancerArn"},
	"AWS::ElasticLoadBalancingV2::ListenerCertificate":            {"ListenerArn"},
	"AWS::ElasticLoadBalancingV2::ListenerRule":                   {"ListenerArn"},
	"AWS::Events::Rule":                                           {"EventBusName"},
	"AWS::GlobalAccelerator::EndpointGroup":                       {"ListenerArn"},
	"AWS::GlobalAccelerator::Listener":                            {"AcceleratorArn"},
	"AWS::Glue::Partition":                                        {"DatabaseName", "TableName"},
	"AWS::Glue::Trigger":                                          {"WorkflowName"},
	"AWS::IAM::AccessKey":                                         {"UserName"},
	"AWS::IAM::InstanceProfile":                                   {"Roles"},
	"AWS::IAM::ManagedPolicy":                                     {"Groups", "Roles", "Users"},
	"AWS::IAM::UserToGroupAddition":                               {"GroupName", "Users"},
	"AWS::KinesisAnalyticsV2::ApplicationCloudWatchLoggingOption": {"ApplicationName"},
	"AWS::Lambda::Alias":                                          {"FunctionName"},
	"AWS::Lambda::Version":                                        {"FunctionName"},
	"AWS::Logs::Delivery":                                         {"DeliveryDestinationArn", "DeliverySourceName"},
	"AWS::Neptune::DBInstance":                                    {"DBClusterIdentifier"},
	"AWS::RDS::DBInstance":                                        {"DBClusterIdentifier"},
	"AWS::RDS::DBProxyEndpoint":                                   {"DBProxyName"},
	"AWS::RDS::DBProxyTargetGroup":                                {"DBProxyName"},
	"AWS::Route53::RecordSetGroup":                                {"HostedZoneId"},
	"AWS::S3::AccessPoint":                                        {"Bucket"},
	"AWS::SSM::Association":                                       {"Name"},
	"AWS::Scheduler::Schedule":                                    {"GroupName"},
	"AWS::StepFunctions::StateMachineVersion":                     {"StateMachineArn"},

	"Custom::CDKBucketDeployment":   {"DestinationBucketName"},
	"Custom::ECRAutoDeleteImages":   {"RepositoryName"},
	"Custom::LogRetention":          {"LogGroupName"},
	"Custom::S3AutoDeleteObjects":   {"BucketName"},
	"Custom::S3BucketNotifications": {"BucketName"},
}

// wholeTypes has the type that a property of wholes names, where the part's service and the property's name don't say it.
var wholeTypes = map[[2]string]string{
	{"AWS::ApiGateway::Resource", "ParentId"}:                    "AWS::ApiGateway::Resource",
	{"AWS::ApiGateway::UsagePlanKey", "KeyId"}:                   "AWS::ApiGateway::ApiKey",
	{"AWS::BedrockAgentCore::RuntimeEndpoint", "AgentRuntimeId"}: "AWS::BedrockAgentCore::Runtime",
	{"AWS::SSM::Association", "Name"}:                            "AWS::SSM::Document",
	{"AWS::Scheduler::Schedule", "GroupName"}:                    "AWS::Scheduler::ScheduleGroup",

	{"Custom::CDKBucketDeployment", "DestinationBucketName"}: "AWS::S3::Bucket",
	{"Custom::ECRAutoDeleteImages", "RepositoryName"}:        "AWS::ECR::Repository",
	{"Custom::LogRetention", "LogGroupName"}:                 "AWS::Logs::LogGroup",
	{"Custom::S3AutoDeleteObjects", "BucketName"}:            "AWS::S3::Bucket",
	{"Custom::S3BucketNotifications", "BucketName"}:          "AWS::S3::Bucket",
}

// WholeType returns the type of the resource that a property of a part names, or "" if the table does not have it.
func WholeType(typeName, property string) string { return wholeTypes[[2]string{typeName, property}] }

// WholeProperties returns the properties that the table knows to name a resource of which one of this type is a part.
func WholeProperties(typeName string) []string {
	properties := slices.Clone(wholes[typeName])
	for _, s := range Of(typeName).Slots {
		if target, _, _ := strings.Cut(s.On, " "); target != "" && !Of(typeName).Identity.IsRegionSetting {
			properties = append(properties, strings.TrimSuffix(target, "?"))
		}
	}
	return properties
}

// Canonical returns one name for all the types that can describe the same resource.
func Canonical(typeName string) string { return cmp.Or(Of(typeName).SameAs, typeName) }

// CodeNameReserved is the code of a provider's "not found" error for a deleted resource that still holds its name.
const CodeNameReserved = "NameReserved"
