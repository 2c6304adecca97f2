package slot

// rule says which slots a resource type occupies.
type rule struct {
	// kind names the slot. Types that write the same slot have the same kind; empty means the type's own name.
	kind string
	// on lists the properties that identify the slot, separated by spaces. The first one names the target. A property that ends with "?"
	// is optional. Only the first one may be a list, and the resource then occupies one slot for each item.
	on string
	// global is true where the target has one name in all regions.
	global bool
	// shared is true where resources with the same identity are interchangeable, so that the slot may have several holders.
	shared bool
}

const (
	rolePolicy  = "inline policy of a role"
	userPolicy  = "inline policy of a user"
	groupPolicy = "inline policy of a group"
	queuePolicy = "queue policy"
	topicPolicy = "topic policy"
	ingress     = "AWS::EC2::SecurityGroupIngress"
	egress      = "AWS::EC2::SecurityGroupEgress"
)

// rules has the types of which a target can have only one, or only one of a name. For most of them the service has a put call, so a
// second resource overwrites the first, and deleting either one empties the slot. The properties are the primary identifier of the
// registry schema, or its create-only properties where the service generates the identifier.
var rules = map[string][]rule{
	"AWS::IAM::Policy": {
		{kind: rolePolicy, on: "Roles PolicyName", global: true},
		{kind: userPolicy, on: "Users PolicyName", global: true},
		{kind: groupPolicy, on: "Groups PolicyName", global: true},
	},
	"AWS::IAM::RolePolicy":        {{kind: rolePolicy, on: "RoleName PolicyName", global: true}},
	"AWS::IAM::UserPolicy":        {{kind: userPolicy, on: "UserName PolicyName", global: true}},
	"AWS::IAM::GroupPolicy":       {{kind: groupPolicy, on: "GroupName PolicyName", global: true}},
	"AWS::SQS::QueuePolicy":       {{kind: queuePolicy, on: "Queues", global: true}},
	"AWS::SQS::QueueInlinePolicy": {{kind: queuePolicy, on: "Queue", global: true}},
	"AWS::SNS::TopicPolicy":       {{kind: topicPolicy, on: "Topics", global: true}},
	"AWS::SNS::TopicInlinePolicy": {{kind: topicPolicy, on: "TopicArn", global: true}},
	"AWS::S3::BucketPolicy":       {{on: "Bucket", global: true}},

	// Other resource policies.
	"AWS::APS::ResourcePolicy":                  {{on: "WorkspaceArn"}},
	"AWS::Bedrock::KnowledgeBasePolicy":         {{on: "KnowledgeBaseId"}},
	"AWS::Bedrock::ResourcePolicy":              {{on: "ResourceArn"}},
	"AWS::BedrockAgentCore::ResourcePolicy":     {{on: "ResourceArn"}},
	"AWS::CloudTrail::ResourcePolicy":           {{on: "ResourceArn"}},
	"AWS::EventSchemas::RegistryPolicy":         {{on: "RegistryName"}},
	"AWS::Events::EventBusPolicy":               {{on: "StatementId EventBusName?"}},
	"AWS::EventsV2::ResourcePolicy":             {{on: "EventBusArn"}},
	"AWS::Kinesis::ResourcePolicy":              {{on: "ResourceArn"}},
	"AWS::Lambda::ResourcePolicy":               {{on: "ResourceArn"}},
	"AWS::Lex::ResourcePolicy":                  {{on: "ResourceArn"}},
	"AWS::MSK::ClusterPolicy":                   {{on: "ClusterArn"}},
	"AWS::MediaPackageV2::ChannelPolicy":        {{on: "ChannelName ChannelGroupName"}},
	"AWS::MediaPackageV2::OriginEndpointPolicy": {{on: "OriginEndpointName ChannelName ChannelGroupName"}},
	"AWS::MediaTailor::ChannelPolicy":           {{on: "ChannelName"}},
	"AWS::S3::MultiRegionAccessPointPolicy":     {{on: "MrapName", global: true}},
	"AWS::S3Express::BucketPolicy":              {{on: "Bucket"}},
	"AWS::S3Files::FileSystemPolicy":            {{on: "FileSystemId"}},
	"AWS::S3ObjectLambda::AccessPointPolicy":    {{on: "ObjectLambdaAccessPoint"}},
	"AWS::S3Outposts::BucketPolicy":             {{on: "Bucket"}},
	"AWS::S3Tables::TableBucketPolicy":          {{on: "TableBucketARN"}},
	"AWS::S3Tables::TablePolicy":                {{on: "TableARN"}},
	"AWS::S3Vectors::VectorBucketPolicy":        {{on: "VectorBucketArn"}, {on: "VectorBucketName"}},
	"AWS::SMSVOICE::ResourcePolicy":             {{on: "ResourceArn"}},
	"AWS::SecretsManager::ResourcePolicy":       {{on: "SecretId"}},
	"AWS::VpcLattice::AuthPolicy":               {{on: "ResourceIdentifier"}},
	"AWS::VpcLattice::ResourcePolicy":           {{on: "ResourceArn"}},

	// Policies of an account or a region.
	"AWS::ECR::RegistryPolicy":           {{}},
	"AWS::Logs::AccountPolicy":           {{on: "PolicyName PolicyType"}},
	"AWS::Logs::ResourcePolicy":          {{on: "PolicyName"}},
	"AWS::Logs::StorageTierPolicy":       {{}},
	"AWS::Organizations::ResourcePolicy": {{global: true}},
	"AWS::XRay::ResourcePolicy":          {{on: "PolicyName"}},

	// Settings of which a resource has one.
	"AWS::ARCZonalShift::ZonalAutoshiftConfiguration":       {{on: "ResourceIdentifier"}},
	"AWS::ApiGatewayV2::ApiGatewayManagedOverrides":         {{on: "ApiId"}},
	"AWS::AppSync::GraphQLSchema":                           {{on: "ApiId"}},
	"AWS::CloudFront::MonitoringSubscription":               {{on: "DistributionId", global: true}},
	"AWS::CloudWatch::ResourceMetricsConfiguration":         {{on: "ResourceArn"}},
	"AWS::Cognito::IdentityPoolRoleAttachment":              {{on: "IdentityPoolId"}},
	"AWS::Cognito::UserPoolRiskConfigurationAttachment":     {{on: "UserPoolId ClientId"}},
	"AWS::Cognito::UserPoolUICustomizationAttachment":       {{on: "UserPoolId ClientId"}},
	"AWS::Config::RemediationConfiguration":                 {{on: "ConfigRuleName"}},
	"AWS::EC2::VPCEndpointServicePermissions":               {{on: "ServiceId"}},
	"AWS::ECS::ClusterCapacityProviderAssociations":         {{on: "Cluster"}},
	"AWS::Glue::DataCatalogEncryptionSettings":              {{on: "CatalogId"}},
	"AWS::Lambda::EventInvokeConfig":                        {{on: "FunctionName Qualifier"}},
	"AWS::Lambda::Url":                                      {{on: "TargetFunctionArn Qualifier?"}},
	"AWS::Logs::Transformer":                                {{on: "LogGroupIdentifier"}},
	"AWS::MSK::BatchScramSecret":                            {{on: "ClusterArn"}},
	"AWS::NetworkFirewall::LoggingConfiguration":            {{on: "FirewallArn"}},
	"AWS::Route53::DNSSEC":                                  {{on: "HostedZoneId", global: true}},
	"AWS::Route53::QueryLoggingConfig":                      {{on: "HostedZoneId", global: true}},
	"AWS::Route53Resolver::ResolverConfig":                  {{on: "ResourceId"}},
	"AWS::SSO::InstanceAccessControlAttributeConfiguration": {{on: "InstanceArn"}},
	"AWS::SecretsManager::RotationSchedule":                 {{on: "SecretId"}},
	"AWS::SecretsManager::SecretTargetAttachment":           {{on: "SecretId"}},
	"AWS::WAFv2::LoggingConfiguration":                      {{on: "ResourceArn"}},

	// Associations of which a resource has one.
	"AWS::EC2::GatewayRouteTableAssociation":        {{on: "GatewayId"}},
	"AWS::EC2::SubnetNetworkAclAssociation":         {{on: "SubnetId"}},
	"AWS::EC2::SubnetRouteTableAssociation":         {{on: "SubnetId"}},
	"AWS::EC2::TransitGatewayRouteTableAssociation": {{on: "TransitGatewayAttachmentId"}},
	"AWS::EC2::VPCDHCPOptionsAssociation":           {{on: "VpcId"}},
	"AWS::WAFv2::WebACLAssociation":                 {{on: "ResourceArn"}},

	// Parts of a resource that are written under a name.
	"AWS::ApplicationAutoScaling::ScalingPolicy": {{on: "ScalingTargetId PolicyName"}, {on: "ResourceId ScalableDimension PolicyName"}},
	"AWS::Logs::MetricFilter":                    {{on: "LogGroupName FilterName"}},
	"AWS::Logs::SubscriptionFilter":              {{on: "LogGroupName FilterName"}},
	"AWS::SNS::Subscription":                     {{on: "TopicArn Protocol Endpoint", global: true}},

	// The CDK adds the same rule, and the same logging role of API Gateway, to every stack that needs it.
	ingress: {{
		on:     "GroupId IpProtocol FromPort? ToPort? CidrIp? CidrIpv6? SourcePrefixListId? SourceSecurityGroupId? SourceSecurityGroupName?",
		shared: true,
	}},
	egress: {{
		on:     "GroupId IpProtocol FromPort? ToPort? CidrIp? CidrIpv6? DestinationPrefixListId? DestinationSecurityGroupId?",
		shared: true,
	}},
	"AWS::ApiGateway::Account": {{on: "CloudWatchRoleArn", shared: true}},
}

// inlineRule describes a list property whose items each do what a resource of another type does.
type inlineRule struct {
	property string
	// like is that type, and target is its property that would name this resource.
	like, target string
}

var inlineRules = map[string][]inlineRule{
	"AWS::IAM::Role":          {{"Policies", "AWS::IAM::RolePolicy", "RoleName"}},
	"AWS::IAM::User":          {{"Policies", "AWS::IAM::UserPolicy", "UserName"}},
	"AWS::IAM::Group":         {{"Policies", "AWS::IAM::GroupPolicy", "GroupName"}},
	"AWS::EC2::SecurityGroup": {{"SecurityGroupIngress", ingress, "GroupId"}, {"SecurityGroupEgress", egress, "GroupId"}},
}
