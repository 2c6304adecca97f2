package evidence

import (
	"cmp"
	"slices"
	"strings"
)

// comparisons names the types, without "AWS::", whose providers were compared with a source in more than their removed settings.
var comparisons = []struct {
	source Source
	types  string
}{
	{handler("ecr"), "ECR::Repository"},
	{handler("events"), "Events::Rule"},
	{handler("kms"), "KMS::Key"},
	{handler("rds"), "RDS::DBCluster RDS::DBClusterParameterGroup RDS::DBInstance RDS::DBParameterGroup"},
	{handler("sns"), "SNS::Subscription SNS::Topic"},
	{handler("wafv2"), "WAFv2::WebACL"},

	{Source{Peer, "the ACK controller's measurements", "https://github.com/aws-controllers-k8s/dynamodb-controller", false}, "DynamoDB::GlobalTable DynamoDB::Table"},
	{Source{Peer, "a report about CloudFormation", "https://github.com/aws-cloudformation/cloudformation-coverage-roadmap/issues/1068", true}, "S3::BucketPolicy"},
	{followed("secretsmanager-secret"), "SecretsManager::Secret"},
	{compared("route53"), "Route53::HostedZone"},
	{compared("sns-topic"), "SNS::Topic"},

	// The tests of package services name the checks.
	{recordings, `ApiGateway::Account ApiGateway::Deployment ApiGateway::Model ApiGateway::Resource ApiGateway::RestApi ApiGateway::Stage
		ApiGateway::UsagePlan ApiGateway::UsagePlanKey AppSync::DataSource AppSync::FunctionConfiguration AppSync::GraphQLApi
		AppSync::GraphQLSchema AppSync::Resolver ApplicationAutoScaling::ScalableTarget CertificateManager::Certificate
		CloudFront::CachePolicy CloudFront::Distribution CloudFront::Function CloudFront::OriginAccessControl CodeBuild::Project
		Cognito::IdentityPool Cognito::UserPool Cognito::UserPoolClient Cognito::UserPoolDomain DynamoDB::GlobalTable EC2::Instance
		EC2::LaunchTemplate EC2::NetworkAcl EC2::NetworkAclEntry EC2::SecurityGroup EC2::VPCEndpoint EC2::Volume ECR::Repository
		ECS::Cluster ECS::Service ECS::TaskDefinition EFS::AccessPoint EFS::FileSystem EFS::MountTarget ElastiCache::CacheCluster
		ElastiCache::ReplicationGroup ElastiCache::SubnetGroup ElasticLoadBalancingV2::Listener ElasticLoadBalancingV2::LoadBalancer
		ElasticLoadBalancingV2::TargetGroup Glue::Database Glue::Table IAM::AccessKey IAM::Group IAM::User Kinesis::Stream
		KinesisFirehose::DeliveryStream RDS::DBCluster RDS::DBClusterParameterGroup RDS::DBInstance RDS::DBSubnetGroup Route53::HostedZone
		Route53::RecordSet WAFv2::WebACL WAFv2::WebACLAssociation`},
}

// Of returns the sources beyond documentation that the provider of a type was compared with, the strongest first.
func Of(typeName string) []Source {
	var sources []Source
	for _, c := range comparisons {
		if slices.Contains(strings.Fields(c.types), strings.TrimPrefix(typeName, "AWS::")) {
			sources = append(sources, c.source)
		}
	}
	for _, r := range removals[typeName] {
		if r.Source.Kind > Documentation && !slices.ContainsFunc(sources, func(s Source) bool { return s.URL == r.Source.URL }) {
			sources = append(sources, r.Source)
		}
	}
	slices.SortStableFunc(sources, func(a, b Source) int { return cmp.Compare(b.Kind, a.Kind) })
	return sources
}
