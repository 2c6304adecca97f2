package resourcetype

// Dependent has actions that a service checks on the caller during a provider's own calls.
type Dependent struct {
	// If is the dotted path of the property that needs them, or "".
	If string
	// FromHandlers has prefixes, and stands for the actions of the type's schema that begin with one. Actions has further ones. Both are
	// separated by spaces.
	FromHandlers, Actions string
}

// dependents takes Actions from the "Dependent actions" of https://docs.aws.amazon.com/service-authorization/latest/reference/, unless a
// comment names another source.
var dependents = map[string][]Dependent{
	"AWS::ApiGatewayV2::Stage":                    {{If: "AccessLogSettings", FromHandlers: "logs:"}},
	"AWS::ApplicationAutoScaling::ScalableTarget": {{FromHandlers: "cloudwatch: dynamodb: ecs: lambda:"}},
	// https://docs.aws.amazon.com/AmazonCloudFront/latest/DeveloperGuide/lambda-edge-permissions.html
	"AWS::CloudFront::Distribution": {{
		If: "DistributionConfig.DefaultCacheBehavior.LambdaFunctionAssociations", Actions: "iam:CreateServiceLinkedRole lambda:DisableReplication lambda:EnableReplication lambda:GetFunction",
	}},
	"AWS::DynamoDB::GlobalTable": {{If: "Replicas.1", FromHandlers: "dynamodb:"}},
	"AWS::EC2::VPCEndpoint":      {{If: "PrivateDnsEnabled", Actions: "route53:AssociateVPCWithHostedZone"}},
	// https://docs.aws.amazon.com/efs/latest/ug/API_CreateMountTarget.html
	"AWS::EFS::MountTarget": {{Actions: "ec2:CreateNetworkInterface ec2:DeleteNetworkInterface ec2:DescribeNetworkInterfaces ec2:DescribeSubnets"}},
	// https://docs.aws.amazon.com/elasticloadbalancing/latest/userguide/elb-service-linked-roles.html
	"AWS::ElasticLoadBalancingV2::LoadBalancer": {{FromHandlers: "ec2:", Actions: "iam:CreateServiceLinkedRole"}},
	"AWS::Lambda::Function":                     {{If: "Code.ImageUri", FromHandlers: "ecr:"}, {If: "Layers", FromHandlers: "lambda:GetLayerVersion"}},
	"AWS::RDS::DBCluster":                       {{If: "ManageMasterUserPassword", FromHandlers: "secretsmanager:", Actions: "kms:DescribeKey"}},
	"AWS::RDS::DBInstance":                      {{If: "ManageMasterUserPassword", FromHandlers: "secretsmanager:", Actions: "kms:DescribeKey"}},
	"AWS::WAFv2::WebACLAssociation":             {{FromHandlers: "amplify: apigateway: apprunner: appsync: cognito-idp: ec2: elasticloadbalancing:"}},
}

// DependentsOf returns the dependent actions of a type.
func DependentsOf(typeName string) []Dependent { return dependents[typeName] }
