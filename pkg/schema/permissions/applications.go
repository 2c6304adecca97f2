package permissions

// applications is the part of direct for APIs, identities, streams, catalogs and builds.
var applications = map[string]map[string]string{
	"AWS::ApiGateway::Account": {
		"":                  "~apigateway:GET ~apigateway:PATCH",
		"CloudWatchRoleArn": "~iam:PassRole",
	},
	"AWS::ApiGateway::ApiKey": {"": "~apigateway:POST ~apigateway:GET ~apigateway:PATCH ~apigateway:DELETE ~apigateway:PUT"},
	"AWS::ApiGateway::Authorizer": {
		"":                      "~apigateway:POST ~apigateway:GET ~apigateway:PATCH ~apigateway:DELETE",
		"AuthorizerCredentials": "~iam:PassRole",
	},
	"AWS::ApiGateway::Deployment": {"": "~apigateway:POST ~apigateway:GET ~apigateway:PATCH ~apigateway:DELETE"},
	"AWS::ApiGateway::Method": {
		"":                        "~apigateway:PUT ~apigateway:GET ~apigateway:PATCH ~apigateway:DELETE",
		"Integration/Credentials": "~iam:PassRole",
	},
	"AWS::ApiGateway::Model":            {"": "~apigateway:POST ~apigateway:GET ~apigateway:PATCH ~apigateway:DELETE"},
	"AWS::ApiGateway::RequestValidator": {"": "~apigateway:POST ~apigateway:GET ~apigateway:PATCH ~apigateway:DELETE"},
	"AWS::ApiGateway::Resource":         {"": "~apigateway:POST ~apigateway:GET ~apigateway:DELETE"},
	"AWS::ApiGateway::RestApi": {
		"":               "~apigateway:POST ~apigateway:GET ~apigateway:PATCH ~apigateway:DELETE ~apigateway:PUT",
		"BodyS3Location": "~s3:GetObject",
		"Policy":         "~apigateway:UpdateRestApiPolicy",
	},
	"AWS::ApiGateway::Stage":        {"": "~apigateway:POST ~apigateway:GET ~apigateway:PATCH ~apigateway:DELETE ~apigateway:PUT"},
	"AWS::ApiGateway::UsagePlan":    {"": "~apigateway:POST ~apigateway:GET ~apigateway:PATCH ~apigateway:DELETE ~apigateway:PUT"},
	"AWS::ApiGateway::UsagePlanKey": {"": "~apigateway:POST ~apigateway:GET ~apigateway:DELETE"},
	"AWS::AppSync::ApiKey":          {"": "~appsync:CreateApiKey ~appsync:ListApiKeys ~appsync:UpdateApiKey ~appsync:DeleteApiKey"},
	"AWS::AppSync::DataSource": {
		"":               "~appsync:CreateDataSource ~appsync:GetDataSource ~appsync:UpdateDataSource ~appsync:DeleteDataSource",
		"ServiceRoleArn": "~iam:PassRole",
	},
	"AWS::AppSync::FunctionConfiguration": {
		"":                                  "~appsync:CreateFunction ~appsync:GetFunction ~appsync:UpdateFunction ~appsync:DeleteFunction",
		"CodeS3Location":                    "~s3:GetObject",
		"RequestMappingTemplateS3Location":  "~s3:GetObject",
		"ResponseMappingTemplateS3Location": "~s3:GetObject",
		seldom:                              "~appsync:ListFunctions",
	},
	"AWS::AppSync::GraphQLApi": {
		"": "~appsync:CreateGraphqlApi appsync:GetGraphqlApi appsync:UpdateGraphqlApi appsync:DeleteGraphqlApi appsync:TagResource " +
			"appsync:ListTagsForResource",
		"Tags":                      "appsync:UntagResource",
		"EnvironmentVariables":      "~appsync:PutGraphqlApiEnvironmentVariables ~appsync:GetGraphqlApiEnvironmentVariables",
		"LogConfig":                 "~iam:PassRole",
		"MergedApiExecutionRoleArn": "~iam:PassRole",
		seldom:                      "~appsync:ListGraphqlApis",
	},
	"AWS::AppSync::GraphQLSchema": {
		"":                     "~appsync:StartSchemaCreation ~appsync:GetSchemaCreationStatus",
		"DefinitionS3Location": "~s3:GetObject",
	},
	"AWS::AppSync::Resolver": {
		"":                                  "~appsync:CreateResolver ~appsync:GetResolver ~appsync:UpdateResolver ~appsync:DeleteResolver",
		"CodeS3Location":                    "~s3:GetObject",
		"RequestMappingTemplateS3Location":  "~s3:GetObject",
		"ResponseMappingTemplateS3Location": "~s3:GetObject",
	},
	"AWS::CodeBuild::Project": {
		"":           "codebuild:CreateProject codebuild:BatchGetProjects codebuild:UpdateProject codebuild:DeleteProject ~iam:PassRole",
		"Triggers":   "codebuild:CreateWebhook codebuild:UpdateWebhook codebuild:DeleteWebhook",
		"Visibility": "codebuild:UpdateProjectVisibility",
	},
	"AWS::Cognito::IdentityPool": {
		"": "~cognito-identity:CreateIdentityPool cognito-identity:DescribeIdentityPool cognito-identity:UpdateIdentityPool " +
			"cognito-identity:DeleteIdentityPool cognito-identity:TagResource",
		"IdentityPoolTags": "cognito-identity:UntagResource",
		seldom:             "~cognito-identity:ListIdentityPools",
	},
	"AWS::Cognito::IdentityPoolRoleAttachment": {"": "~cognito-identity:SetIdentityPoolRoles ~cognito-identity:GetIdentityPoolRoles ~iam:PassRole"},
	"AWS::Cognito::UserPool": {
		"": "~cognito-idp:CreateUserPool cognito-idp:DescribeUserPool cognito-idp:UpdateUserPool cognito-idp:DeleteUserPool " +
			"cognito-idp:TagResource",
		"UserPoolTags":             "cognito-idp:UntagResource",
		"Schema":                   "cognito-idp:AddCustomAttributes",
		"MfaConfiguration":         "cognito-idp:SetUserPoolMfaConfig cognito-idp:GetUserPoolMfaConfig",
		"EnabledMfas":              "cognito-idp:SetUserPoolMfaConfig cognito-idp:GetUserPoolMfaConfig",
		"WebAuthnRelyingPartyID":   "cognito-idp:SetUserPoolMfaConfig cognito-idp:GetUserPoolMfaConfig",
		"WebAuthnUserVerification": "cognito-idp:SetUserPoolMfaConfig cognito-idp:GetUserPoolMfaConfig",
		"SmsConfiguration":         "~iam:PassRole",
		seldom:                     "~cognito-idp:ListUserPools",
	},
	"AWS::Cognito::UserPoolClient": {
		"": "~cognito-idp:CreateUserPoolClient ~cognito-idp:DescribeUserPoolClient ~cognito-idp:UpdateUserPoolClient " +
			"~cognito-idp:DeleteUserPoolClient",
		seldom: "~cognito-idp:ListUserPoolClients",
	},
	"AWS::Cognito::UserPoolDomain": {
		"": "~cognito-idp:CreateUserPoolDomain ~cognito-idp:DescribeUserPoolDomain ~cognito-idp:UpdateUserPoolDomain " +
			"~cognito-idp:DeleteUserPoolDomain",
		"CustomDomainConfig": "~cloudfront:UpdateDistribution",
	},
	"AWS::DynamoDB::GlobalTable": {
		"": "dynamodb:CreateTable dynamodb:TagResource dynamodb:UntagResource dynamodb:DescribeTable dynamodb:ListTagsOfResource " +
			"dynamodb:UpdateTable dynamodb:DeleteTable dynamodb:UpdateContinuousBackups dynamodb:DescribeContinuousBackups",
		"TimeToLiveSpecification": "dynamodb:UpdateTimeToLive dynamodb:DescribeTimeToLive",
		"StreamSpecification":     "~dynamodb:CreateTableReplica ~dynamodb:DeleteTableReplica",
	},
	"AWS::EC2::FlowLog": {
		"":                         "ec2:CreateFlowLogs ec2:CreateTags ec2:DescribeFlowLogs ec2:DeleteFlowLogs",
		"Tags":                     "ec2:DeleteTags",
		"DeliverLogsPermissionArn": "~iam:PassRole",
		"LogDestination":           "~logs:CreateLogDelivery ~logs:DeleteLogDelivery",
	},
	"AWS::ECR::Repository": {
		"":                           "ecr:CreateRepository ecr:TagResource ecr:DescribeRepositories ecr:ListTagsForResource ecr:DeleteRepository",
		"Tags":                       "ecr:UntagResource",
		"ImageScanningConfiguration": "ecr:PutImageScanningConfiguration",
		"ImageTagMutability":         "ecr:PutImageTagMutability",
		"LifecyclePolicy":            "ecr:PutLifecyclePolicy ecr:GetLifecyclePolicy ecr:DeleteLifecyclePolicy",
		"RepositoryPolicyText":       "ecr:SetRepositoryPolicy ecr:GetRepositoryPolicy ecr:DeleteRepositoryPolicy",
	},
	"AWS::Glue::Database": {"": "glue:CreateDatabase glue:GetDatabase glue:UpdateDatabase glue:DeleteDatabase"},
	"AWS::Glue::Table":    {"": "glue:CreateTable glue:GetTable glue:UpdateTable glue:DeleteTable"},
	"AWS::IAM::AccessKey": {
		"":       "~iam:CreateAccessKey ~iam:ListAccessKeys ~iam:DeleteAccessKey",
		"Status": "~iam:UpdateAccessKey",
	},
	"AWS::IAM::Group": {
		"":                  "iam:CreateGroup iam:GetGroup iam:DeleteGroup",
		"Path":              "iam:UpdateGroup",
		"ManagedPolicyArns": "iam:AttachGroupPolicy iam:ListAttachedGroupPolicies iam:DetachGroupPolicy",
		"Policies":          "iam:PutGroupPolicy iam:GetGroupPolicy iam:DeleteGroupPolicy",
		driftOnly:           "iam:ListGroupPolicies",
	},
	"AWS::IAM::User": {
		"":                    "iam:CreateUser iam:TagUser iam:GetUser iam:DeleteUser",
		"Path":                "iam:UpdateUser",
		"ManagedPolicyArns":   "iam:AttachUserPolicy iam:ListAttachedUserPolicies iam:DetachUserPolicy",
		"Policies":            "iam:PutUserPolicy iam:GetUserPolicy iam:DeleteUserPolicy",
		driftOnly:             "iam:ListUserPolicies",
		"Groups":              "~iam:AddUserToGroup iam:ListGroupsForUser ~iam:RemoveUserFromGroup",
		"LoginProfile":        "iam:CreateLoginProfile iam:UpdateLoginProfile iam:DeleteLoginProfile",
		"PermissionsBoundary": "iam:PutUserPermissionsBoundary iam:DeleteUserPermissionsBoundary",
		"Tags":                "iam:UntagUser",
	},
	"AWS::Kinesis::Stream": {
		"":                         "kinesis:CreateStream kinesis:AddTagsToStream kinesis:DescribeStreamSummary kinesis:ListTagsForStream kinesis:DeleteStream",
		"Tags":                     "kinesis:RemoveTagsFromStream",
		"ShardCount":               "kinesis:UpdateShardCount",
		"StreamModeDetails":        "kinesis:UpdateStreamMode",
		"RetentionPeriodHours":     "kinesis:IncreaseStreamRetentionPeriod kinesis:DecreaseStreamRetentionPeriod",
		"StreamEncryption":         "kinesis:StartStreamEncryption kinesis:StopStreamEncryption",
		"DesiredShardLevelMetrics": "kinesis:EnableEnhancedMonitoring kinesis:DisableEnhancedMonitoring",
	},
	"AWS::KinesisFirehose::DeliveryStream": {
		"": "firehose:CreateDeliveryStream firehose:TagDeliveryStream firehose:DescribeDeliveryStream firehose:ListTagsForDeliveryStream " +
			"firehose:UpdateDestination firehose:DeleteDeliveryStream ~iam:PassRole",
		"Tags": "firehose:UntagDeliveryStream",
		"DeliveryStreamEncryptionConfigurationInput": "firehose:StartDeliveryStreamEncryption firehose:StopDeliveryStreamEncryption",
	},
	"AWS::Logs::LogStream": {"": "~logs:CreateLogStream ~logs:DescribeLogStreams ~logs:DeleteLogStream"},
	"AWS::WAFv2::WebACL": {
		"":     "wafv2:CreateWebACL wafv2:GetWebACL wafv2:UpdateWebACL wafv2:DeleteWebACL wafv2:TagResource wafv2:ListTagsForResource",
		"Tags": "wafv2:UntagResource",
		seldom: "~wafv2:ListWebACLs",
	},
	"AWS::WAFv2::WebACLAssociation": {"": "~wafv2:AssociateWebACL ~wafv2:GetWebACLForResource ~wafv2:DisassociateWebACL"},
}
