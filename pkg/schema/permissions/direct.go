package permissions

import "maps"

// direct are the actions behind the calls of the direct providers, by type: under "" those that every resource takes in its life, under
// the path of a property those that it takes besides, under seldom those that only a lost answer or a leftover takes. "~" stands before an action
// that is not on the resource's own ARN. A test reads the providers' source and holds this against it.
//
// Actions are those of the service authorization reference:
// https://docs.aws.amazon.com/service-authorization/latest/reference/reference_policies_actions-resources-contextkeys.html
var direct = joined(basics, applications, compute(), withoutCloudControl())

func joined(parts ...map[string]map[string]string) map[string]map[string]string {
	all := map[string]map[string]string{}
	for _, part := range parts {
		maps.Copy(all, part)
	}
	return all
}

var basics = map[string]map[string]string{
	"AWS::ApiGatewayV2::Api": {
		"":     "apigateway:POST apigateway:TagResource apigateway:GET apigateway:PATCH apigateway:DELETE",
		"Tags": "apigateway:UntagResource",
	},
	"AWS::ApiGatewayV2::Integration": {"": "apigateway:POST apigateway:GET apigateway:PATCH apigateway:DELETE"},
	"AWS::ApiGatewayV2::Route":       {"": "apigateway:POST apigateway:GET apigateway:PATCH apigateway:DELETE"},
	"AWS::ApiGatewayV2::Stage": {
		"":     "apigateway:POST apigateway:TagResource apigateway:GET apigateway:PATCH apigateway:DELETE",
		"Tags": "apigateway:UntagResource",
	},
	"AWS::CloudWatch::Alarm": {
		"":     "cloudwatch:PutMetricAlarm cloudwatch:TagResource ~cloudwatch:DescribeAlarms cloudwatch:ListTagsForResource cloudwatch:DeleteAlarms",
		"Tags": "cloudwatch:UntagResource",
	},
	"AWS::CloudWatch::Dashboard": {
		"":     "cloudwatch:PutDashboard cloudwatch:GetDashboard cloudwatch:DeleteDashboards",
		"Tags": "cloudwatch:TagResource cloudwatch:ListTagsForResource cloudwatch:UntagResource",
	},
	"AWS::DynamoDB::Table": {
		"":                                 "dynamodb:CreateTable dynamodb:TagResource dynamodb:DescribeTable dynamodb:ListTagsOfResource dynamodb:UpdateTable dynamodb:DeleteTable",
		"Tags":                             "dynamodb:UntagResource",
		"TimeToLiveSpecification":          "dynamodb:UpdateTimeToLive dynamodb:DescribeTimeToLive",
		"PointInTimeRecoverySpecification": "dynamodb:UpdateContinuousBackups dynamodb:DescribeContinuousBackups",
		"ContributorInsightsSpecification": "dynamodb:UpdateContributorInsights dynamodb:DescribeContributorInsights",
		"KinesisStreamSpecification": "dynamodb:DescribeKinesisStreamingDestination dynamodb:EnableKinesisStreamingDestination " +
			"dynamodb:UpdateKinesisStreamingDestination dynamodb:DisableKinesisStreamingDestination",
		"ResourcePolicy": "dynamodb:PutResourcePolicy dynamodb:GetResourcePolicy dynamodb:DeleteResourcePolicy",
	},
	"AWS::EC2::EIP": {
		"":           "ec2:AllocateAddress ec2:CreateTags ec2:DescribeAddresses ec2:ReleaseAddress",
		"InstanceId": "ec2:AssociateAddress ec2:DisassociateAddress",
		"Tags":       "ec2:DeleteTags",
	},
	"AWS::EC2::InternetGateway": {
		"":     "ec2:CreateInternetGateway ec2:CreateTags ec2:DescribeInternetGateways ec2:DeleteInternetGateway",
		"Tags": "ec2:DeleteTags",
	},
	"AWS::EC2::NatGateway": {
		"":     "ec2:CreateNatGateway ec2:CreateTags ec2:DescribeNatGateways ec2:DeleteNatGateway",
		"Tags": "ec2:DeleteTags",
	},
	"AWS::EC2::Route": {"": "ec2:CreateRoute ec2:DescribeRouteTables ec2:ReplaceRoute ec2:DeleteRoute"},
	"AWS::EC2::RouteTable": {
		"":     "ec2:CreateRouteTable ec2:CreateTags ec2:DescribeRouteTables ec2:DeleteRouteTable",
		"Tags": "ec2:DeleteTags",
	},
	"AWS::EC2::SecurityGroup": {
		Interfaces:             "~ec2:DescribeNetworkInterfaces ~ec2:DeleteNetworkInterface",
		"":                     "ec2:CreateSecurityGroup ec2:CreateTags ec2:DescribeSecurityGroups ec2:DescribeSecurityGroupRules ec2:DeleteSecurityGroup",
		"SecurityGroupEgress":  "ec2:AuthorizeSecurityGroupEgress ec2:ModifySecurityGroupRules ec2:RevokeSecurityGroupEgress",
		"SecurityGroupIngress": "ec2:AuthorizeSecurityGroupIngress ec2:ModifySecurityGroupRules ec2:RevokeSecurityGroupIngress",
		"Tags":                 "ec2:DeleteTags",
	},
	"AWS::EC2::SecurityGroupEgress": {
		"":            "ec2:AuthorizeSecurityGroupEgress ec2:CreateTags ec2:DescribeSecurityGroupRules ec2:RevokeSecurityGroupEgress",
		"Description": "ec2:ModifySecurityGroupRules",
	},
	"AWS::EC2::SecurityGroupIngress": {
		"":            "ec2:AuthorizeSecurityGroupIngress ec2:CreateTags ec2:DescribeSecurityGroupRules ec2:RevokeSecurityGroupIngress",
		"Description": "ec2:ModifySecurityGroupRules",
	},
	"AWS::EC2::Subnet": {
		Interfaces: "~ec2:DescribeNetworkInterfaces ~ec2:DeleteNetworkInterface",
		"":         "ec2:CreateSubnet ec2:CreateTags ec2:DescribeSubnets ec2:DescribeNetworkAcls ec2:ModifySubnetAttribute ec2:DeleteSubnet",
		seldom:     "ec2:AssociateSubnetCidrBlock ec2:DisassociateSubnetCidrBlock",
		"Tags":     "ec2:DeleteTags",
	},
	"AWS::EC2::SubnetRouteTableAssociation": {"": "ec2:AssociateRouteTable ec2:DescribeRouteTables ec2:DisassociateRouteTable"},
	"AWS::EC2::VPC": {
		"": "ec2:CreateVpc ec2:CreateTags ec2:DescribeVpcs ec2:DescribeVpcAttribute ec2:DescribeSecurityGroups ec2:DescribeNetworkAcls " +
			"ec2:ModifyVpcAttribute ec2:DeleteVpc",
		"InstanceTenancy": "ec2:ModifyVpcTenancy",
		"Tags":            "ec2:DeleteTags",
	},
	"AWS::EC2::VPCGatewayAttachment": {
		"InternetGatewayId": "ec2:AttachInternetGateway ec2:DescribeInternetGateways ec2:DetachInternetGateway",
		"VpnGatewayId":      "ec2:AttachVpnGateway ec2:DescribeVpnGateways ec2:DetachVpnGateway",
	},
	"AWS::Events::EventBus": {
		"": "events:CreateEventBus events:TagResource events:DescribeEventBus events:ListTagsForResource events:UpdateEventBus " +
			"events:DeleteEventBus",
		"Policy": "events:PutPermission events:RemovePermission",
		"Tags":   "events:UntagResource",
	},
	"AWS::Events::Rule": {
		"":        "events:PutRule events:TagResource events:DescribeRule events:ListTagsForResource events:ListTargetsByRule events:DeleteRule",
		"Targets": "events:PutTargets events:RemoveTargets",
		"RoleArn": "~iam:PassRole",
		"Tags":    "events:UntagResource",
	},
	"AWS::IAM::InstanceProfile": {
		"":      "iam:CreateInstanceProfile iam:TagInstanceProfile iam:GetInstanceProfile iam:DeleteInstanceProfile",
		"Roles": "iam:AddRoleToInstanceProfile iam:RemoveRoleFromInstanceProfile ~iam:PassRole",
	},
	"AWS::IAM::ManagedPolicy": {
		"":       "iam:CreatePolicy iam:TagPolicy iam:GetPolicy iam:GetPolicyVersion iam:ListPolicyVersions iam:CreatePolicyVersion iam:DeletePolicyVersion iam:DeletePolicy",
		"Roles":  "~iam:AttachRolePolicy ~iam:DetachRolePolicy iam:ListEntitiesForPolicy",
		"Users":  "~iam:AttachUserPolicy ~iam:DetachUserPolicy iam:ListEntitiesForPolicy",
		"Groups": "~iam:AttachGroupPolicy ~iam:DetachGroupPolicy iam:ListEntitiesForPolicy",
	},
	"AWS::IAM::Policy": {
		"Roles":  "iam:PutRolePolicy iam:GetRolePolicy iam:DeleteRolePolicy",
		"Users":  "iam:PutUserPolicy iam:GetUserPolicy iam:DeleteUserPolicy",
		"Groups": "iam:PutGroupPolicy iam:GetGroupPolicy iam:DeleteGroupPolicy",
	},
	"AWS::IAM::Role": {
		"":                    "iam:CreateRole iam:TagRole iam:GetRole iam:UpdateRole iam:UpdateAssumeRolePolicy iam:DeleteRole",
		"ManagedPolicyArns":   "iam:AttachRolePolicy iam:ListAttachedRolePolicies iam:DetachRolePolicy",
		"Policies":            "iam:PutRolePolicy iam:ListRolePolicies iam:GetRolePolicy iam:DeleteRolePolicy",
		"PermissionsBoundary": "iam:PutRolePermissionsBoundary iam:DeleteRolePermissionsBoundary",
		"Tags":                "iam:UntagRole",
	},
	"AWS::KMS::Alias": {"": "kms:CreateAlias kms:DescribeKey kms:UpdateAlias kms:DeleteAlias"},
	"AWS::KMS::Key": {
		"":                  "~kms:CreateKey kms:TagResource kms:DescribeKey kms:ListResourceTags kms:ScheduleKeyDeletion",
		"KeyPolicy":         "kms:GetKeyPolicy kms:PutKeyPolicy",
		"EnableKeyRotation": "kms:EnableKeyRotation kms:GetKeyRotationStatus kms:DisableKeyRotation",
		"Enabled":           "kms:EnableKey kms:DisableKey",
		"Description":       "kms:UpdateKeyDescription",
		"Tags":              "kms:UntagResource",
		seldom:              "~kms:ListKeys",
	},
	"AWS::Lambda::Alias": {
		Shifted: `~codedeploy:ListDeployments ~codedeploy:CreateDeployment ~codedeploy:GetDeployment
			~codedeploy:GetDeploymentConfig ~codedeploy:GetApplicationRevision ~codedeploy:RegisterApplicationRevision`,
		"":                             "lambda:CreateAlias lambda:GetAlias lambda:UpdateAlias lambda:DeleteAlias",
		"ProvisionedConcurrencyConfig": "lambda:PutProvisionedConcurrencyConfig lambda:GetProvisionedConcurrencyConfig lambda:DeleteProvisionedConcurrencyConfig",
	},
	"AWS::Lambda::EventSourceMapping": {
		"":     "lambda:CreateEventSourceMapping lambda:TagResource lambda:GetEventSourceMapping lambda:ListTags lambda:UpdateEventSourceMapping lambda:DeleteEventSourceMapping",
		"Tags": "lambda:UntagResource",
		seldom: "lambda:ListEventSourceMappings",
	},
	"AWS::Lambda::Function": {
		"": "lambda:CreateFunction lambda:TagResource lambda:GetFunction lambda:GetFunctionConfiguration lambda:UpdateFunctionCode " +
			"lambda:UpdateFunctionConfiguration lambda:DeleteFunction ~iam:PassRole",
		"Code/S3Bucket":                "~s3:GetObject",
		"CodeSigningConfigArn":         "lambda:PutFunctionCodeSigningConfig lambda:GetFunctionCodeSigningConfig lambda:DeleteFunctionCodeSigningConfig",
		"ReservedConcurrentExecutions": "lambda:PutFunctionConcurrency lambda:DeleteFunctionConcurrency",
		"RecursiveLoop":                "lambda:PutFunctionRecursionConfig lambda:GetFunctionRecursionConfig",
		"RuntimeManagementConfig":      "lambda:PutRuntimeManagementConfig lambda:GetRuntimeManagementConfig",
		"Tags":                         "lambda:UntagResource",
	},
	"AWS::Lambda::LayerVersion": {
		"":     "lambda:PublishLayerVersion lambda:GetLayerVersion lambda:DeleteLayerVersion ~s3:GetObject",
		seldom: "lambda:ListLayerVersions",
	},
	"AWS::Lambda::Permission": {"": "lambda:AddPermission lambda:GetPolicy lambda:RemovePermission"},
	"AWS::Lambda::Url": {
		"": "lambda:CreateFunctionUrlConfig lambda:GetFunctionUrlConfig lambda:UpdateFunctionUrlConfig lambda:DeleteFunctionUrlConfig",
	},
	"AWS::Lambda::Version": {
		"":                             "lambda:ListVersionsByFunction lambda:PublishVersion lambda:GetFunctionConfiguration lambda:DeleteFunction",
		"ProvisionedConcurrencyConfig": "lambda:PutProvisionedConcurrencyConfig lambda:GetProvisionedConcurrencyConfig lambda:DeleteProvisionedConcurrencyConfig",
		"RuntimePolicy":                "lambda:PutRuntimeManagementConfig lambda:GetRuntimeManagementConfig",
	},
	"AWS::Logs::LogGroup": {
		"":                                 "logs:CreateLogGroup logs:TagResource ~logs:DescribeLogGroups logs:ListTagsForResource logs:DeleteLogGroup",
		"RetentionInDays":                  "logs:PutRetentionPolicy logs:DeleteRetentionPolicy",
		"KmsKeyId":                         "logs:AssociateKmsKey logs:DisassociateKmsKey",
		"DataProtectionPolicy":             "logs:PutDataProtectionPolicy logs:GetDataProtectionPolicy logs:DeleteDataProtectionPolicy",
		"FieldIndexPolicies":               "logs:PutIndexPolicy logs:DescribeIndexPolicies logs:DeleteIndexPolicy",
		"BearerTokenAuthenticationEnabled": "logs:PutBearerTokenAuthentication",
		"DeletionProtectionEnabled":        "logs:PutLogGroupDeletionProtection",
		"Tags":                             "logs:UntagResource",
	},
	"AWS::S3::Bucket": {
		"":                               "s3:CreateBucket s3:TagResource s3:PutBucketOwnershipControls s3:GetBucketTagging s3:DeleteBucket",
		"AccelerateConfiguration":        "s3:PutAccelerateConfiguration s3:GetAccelerateConfiguration",
		"AccessControl":                  "s3:PutBucketAcl",
		"BucketEncryption":               "s3:PutEncryptionConfiguration s3:GetEncryptionConfiguration",
		"CorsConfiguration":              "s3:PutBucketCORS s3:GetBucketCORS",
		"InventoryConfigurations":        "s3:PutInventoryConfiguration s3:GetInventoryConfiguration",
		"LifecycleConfiguration":         "s3:PutLifecycleConfiguration s3:GetLifecycleConfiguration",
		"LoggingConfiguration":           "s3:PutBucketLogging s3:GetBucketLogging",
		"NotificationConfiguration":      "s3:PutBucketNotification s3:GetBucketNotification",
		"ObjectLockConfiguration":        "s3:PutBucketObjectLockConfiguration s3:GetBucketObjectLockConfiguration",
		"OwnershipControls":              "s3:GetBucketOwnershipControls",
		"PublicAccessBlockConfiguration": "s3:PutBucketPublicAccessBlock s3:GetBucketPublicAccessBlock",
		"ReplicationConfiguration":       "s3:PutReplicationConfiguration s3:GetReplicationConfiguration ~iam:PassRole",
		"Tags":                           "s3:PutBucketTagging",
		"VersioningConfiguration":        "s3:PutBucketVersioning s3:GetBucketVersioning",
		"WebsiteConfiguration":           "s3:PutBucketWebsite s3:GetBucketWebsite s3:DeleteBucketWebsite",
		seldom:                           "s3:ListBucket s3:ListBucketVersions ~s3:DeleteObject ~s3:DeleteObjectVersion",
	},
	"AWS::S3::BucketPolicy": {"": "s3:PutBucketPolicy s3:GetBucketPolicy s3:DeleteBucketPolicy"},
	"AWS::SNS::Subscription": {
		"":     "sns:Subscribe sns:GetSubscriptionAttributes sns:SetSubscriptionAttributes sns:Unsubscribe",
		seldom: "sns:ListSubscriptionsByTopic",
	},
	"AWS::SNS::Topic": {
		"":                     "sns:CreateTopic sns:TagResource sns:GetTopicAttributes sns:ListTagsForResource sns:SetTopicAttributes sns:DeleteTopic",
		"DataProtectionPolicy": "sns:PutDataProtectionPolicy sns:GetDataProtectionPolicy",
		"Subscription":         "sns:ListSubscriptionsByTopic sns:Subscribe sns:Unsubscribe",
		"Tags":                 "sns:UntagResource",
	},
	"AWS::SNS::TopicPolicy": {"": "sns:SetTopicAttributes sns:GetTopicAttributes"},
	"AWS::SQS::Queue": {
		"":     "sqs:CreateQueue sqs:TagQueue sqs:GetQueueUrl sqs:GetQueueAttributes sqs:ListQueueTags sqs:SetQueueAttributes sqs:DeleteQueue",
		"Tags": "sqs:UntagQueue",
	},
	"AWS::SQS::QueuePolicy": {"": "sqs:SetQueueAttributes sqs:GetQueueAttributes"},
	"AWS::SSM::Parameter": {
		"":     "ssm:PutParameter ssm:AddTagsToResource ssm:GetParameter ssm:ListTagsForResource ~ssm:DescribeParameters ssm:DeleteParameter",
		"Tags": "ssm:RemoveTagsFromResource",
	},
	"AWS::Scheduler::Schedule": {
		"": "scheduler:CreateSchedule scheduler:GetSchedule scheduler:UpdateSchedule scheduler:DeleteSchedule ~iam:PassRole",
	},
	"AWS::SecretsManager::Secret": {
		"":                     "secretsmanager:CreateSecret secretsmanager:TagResource secretsmanager:DescribeSecret secretsmanager:UpdateSecret secretsmanager:DeleteSecret",
		"GenerateSecretString": "~secretsmanager:GetRandomPassword",
		"ReplicaRegions":       "secretsmanager:ReplicateSecretToRegions secretsmanager:RemoveRegionsFromReplication",
		"Tags":                 "secretsmanager:UntagResource",
	},
	"AWS::StepFunctions::StateMachine": {
		"": "states:CreateStateMachine states:TagResource states:DescribeStateMachine states:ListTagsForResource states:UpdateStateMachine " +
			"states:DeleteStateMachine ~iam:PassRole",
		"DefinitionS3Location": "~s3:GetObject",
		"Tags":                 "states:UntagResource",
	},
}
