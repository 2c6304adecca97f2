package intrinsic

import (
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/lazy"
)

// construct derives an attribute from the physical id, the account and the region, or returns nil. Only what
// AWS documents to be so composed is here (the "Resource types defined by" tables of
// https://docs.aws.amazon.com/service-authorization/latest/reference/). Physical ids are those of services and of
// Cloud Control alike (docs/state-format.md#physical-ids).
func construct(p Pseudo, r Resource, name string) any {
	switch r.Type {
	case "AWS::S3::Bucket":
		return bucketAttribute(p, r.PhysicalID, name)
	case "AWS::SQS::Queue":
		return queueAttribute(p, r, name)
	case "AWS::Events::Rule":
		if name == "Arn" {
			return ruleARN(p, r)
		}
		return nil
	case "AWS::RDS::DBInstance":
		if name == "DBInstanceArn" {
			return p.arn("rds", "db:"+r.PhysicalID, r.PhysicalID)
		}
		return nil
	case "AWS::RDS::DBCluster":
		if name == "DBClusterArn" {
			return p.arn("rds", "cluster:"+r.PhysicalID, r.PhysicalID)
		}
		return nil
	}
	if prefix := iamPrefixes[r.Type]; prefix != "" && name == "Arn" {
		return iamAttribute(p, r, prefix)
	}
	if of, ok := arns[r.Type+"."+name]; ok {
		return p.arn(of[0], strings.ReplaceAll(of[1], "{id}", r.PhysicalID), r.PhysicalID)
	}
	if idAttribute(r.Type, name) {
		return first(r.PhysicalID)
	}
	return otherAttribute(p, r, name)
}

// arn builds a regional ARN. An id that already is an ARN is returned as it is; one of several parts is no name.
func (p Pseudo) arn(service, resource, id string) any {
	if strings.HasPrefix(id, "arn:") {
		return id
	}
	if strings.Contains(id, "|") || p.AccountID == "" || p.Region == "" {
		return nil
	}
	return fmt.Sprintf("arn:%s:%s:%s:%s:%s", p.Partition, service, p.Region, p.AccountID, resource)
}

func first(id string) string {
	s, _, _ := strings.Cut(id, "|")
	return s
}

// arns are the service and the resource part of the ARNs that are attributes; {id} stands for the physical id. That of a schedule, which has
// its group, can't be made so.
var arns = map[string][2]string{
	"AWS::DynamoDB::Table.Arn":                       {"dynamodb", "table/{id}"},
	"AWS::DynamoDB::GlobalTable.Arn":                 {"dynamodb", "table/{id}"},
	"AWS::Lambda::Function.Arn":                      {"lambda", "function:{id}"},
	"AWS::KMS::Key.Arn":                              {"kms", "key/{id}"},
	"AWS::Cognito::UserPool.Arn":                     {"cognito-idp", "userpool/{id}"},
	"AWS::Kinesis::Stream.Arn":                       {"kinesis", "stream/{id}"},
	"AWS::KinesisFirehose::DeliveryStream.Arn":       {"firehose", "deliverystream/{id}"},
	"AWS::Events::EventBus.Arn":                      {"events", "event-bus/{id}"},
	"AWS::EFS::FileSystem.Arn":                       {"elasticfilesystem", "file-system/{id}"},
	"AWS::EFS::AccessPoint.Arn":                      {"elasticfilesystem", "access-point/{id}"},
	"AWS::CodeBuild::Project.Arn":                    {"codebuild", "project/{id}"},
	"AWS::CloudTrail::Trail.Arn":                     {"cloudtrail", "trail/{id}"},
	"AWS::AppSync::GraphQLApi.Arn":                   {"appsync", "apis/{id}"},
	"AWS::ServiceDiscovery::PrivateDnsNamespace.Arn": {"servicediscovery", "namespace/{id}"},
	"AWS::ServiceDiscovery::PublicDnsNamespace.Arn":  {"servicediscovery", "namespace/{id}"},
	"AWS::ServiceDiscovery::HttpNamespace.Arn":       {"servicediscovery", "namespace/{id}"},
	"AWS::ServiceDiscovery::Service.Arn":             {"servicediscovery", "service/{id}"},
	"AWS::CloudWatch::Alarm.Arn":                     {"cloudwatch", "alarm:{id}"},
	"AWS::CloudWatch::CompositeAlarm.Arn":            {"cloudwatch", "alarm:{id}"},
	"AWS::SNS::Topic.TopicArn":                       {"sns", "{id}"},
	"AWS::Logs::LogGroup.Arn":                        {"logs", "log-group:{id}:*"},
	"AWS::ECR::Repository.Arn":                       {"ecr", "repository/{id}"},
	"AWS::ECS::Cluster.Arn":                          {"ecs", "cluster/{id}"},
	"AWS::Backup::BackupVault.BackupVaultArn":        {"backup", "backup-vault:{id}"},
}

// idAttribute lists the attributes that repeat the physical id (the first part of it).
func idAttribute(typ, name string) bool {
	switch typ + "." + name {
	case "AWS::KMS::Key.KeyId", "AWS::EC2::SecurityGroup.GroupId", "AWS::EC2::SecurityGroup.Id", "AWS::EC2::VPC.VpcId", "AWS::EC2::Subnet.SubnetId",
		"AWS::EC2::RouteTable.RouteTableId", "AWS::EC2::InternetGateway.InternetGatewayId", "AWS::EC2::NatGateway.NatGatewayId",
		"AWS::EC2::Instance.InstanceId", "AWS::EC2::Volume.VolumeId", "AWS::EC2::NetworkInterface.Id", "AWS::EC2::LaunchTemplate.LaunchTemplateId",
		"AWS::EC2::EIP.PublicIp", "AWS::EC2::VPCEndpoint.Id",
		"AWS::ApiGateway::RestApi.RestApiId", "AWS::ApiGateway::Deployment.DeploymentId", "AWS::ApiGatewayV2::Api.ApiId",
		"AWS::ApiGatewayV2::Authorizer.AuthorizerId", "AWS::CloudFront::Distribution.Id", "AWS::CloudFront::CachePolicy.Id",
		"AWS::CloudFront::OriginAccessControl.Id", "AWS::CloudFront::OriginRequestPolicy.Id", "AWS::CloudFront::ResponseHeadersPolicy.Id",
		"AWS::CloudFront::CloudFrontOriginAccessIdentity.Id", "AWS::Cognito::UserPool.UserPoolId", "AWS::EFS::FileSystem.FileSystemId",
		"AWS::EFS::AccessPoint.AccessPointId", "AWS::Route53::HostedZone.Id", "AWS::ServiceDiscovery::PrivateDnsNamespace.Id",
		"AWS::ServiceDiscovery::PublicDnsNamespace.Id", "AWS::ServiceDiscovery::HttpNamespace.Id", "AWS::ServiceDiscovery::Service.Id",
		"AWS::AppSync::GraphQLApi.ApiId", "AWS::Events::EventBus.Name", "AWS::SecretsManager::Secret.Id", "AWS::Lambda::EventSourceMapping.Id",
		"AWS::ElasticLoadBalancingV2::LoadBalancer.LoadBalancerArn", "AWS::ElasticLoadBalancingV2::TargetGroup.TargetGroupArn",
		"AWS::ElasticLoadBalancingV2::Listener.ListenerArn", "AWS::ElasticLoadBalancingV2::ListenerRule.RuleArn",
		"AWS::StepFunctions::StateMachine.Arn", "AWS::SNS::Topic.TopicArn", "AWS::IAM::ManagedPolicy.PolicyArn", "AWS::ECS::Service.ServiceArn",
		"AWS::ECS::TaskDefinition.TaskDefinitionArn", "AWS::Lambda::Version.FunctionArn", "AWS::Lambda::LayerVersion.LayerVersionArn",
		"AWS::CertificateManager::Certificate.CertificateArn", "AWS::S3Express::DirectoryBucket.BucketName":
		return true
	}
	return false
}

// iamPrefixes are the resource prefixes of the ARNs of IAM's entities.
var iamPrefixes = map[string]string{
	"AWS::IAM::Role": "role", "AWS::IAM::User": "user", "AWS::IAM::Group": "group", "AWS::IAM::InstanceProfile": "instance-profile",
}

// iamAttribute builds arn:aws:iam::account:role/path/name. The path counts: cdkd leaves it out.
func iamAttribute(p Pseudo, r Resource, prefix string) any {
	if p.AccountID == "" || strings.Contains(r.PhysicalID, "|") {
		return nil
	}
	if strings.HasPrefix(r.PhysicalID, "arn:") {
		return r.PhysicalID
	}
	path, _ := r.Properties["Path"].(string)
	path = strings.Trim(path, "/")
	if path != "" {
		path += "/"
	}
	return fmt.Sprintf("arn:%s:iam::%s:%s/%s%s", p.Partition, p.AccountID, prefix, path, r.PhysicalID)
}

// bucketAttribute builds the names of a bucket
// (https://docs.aws.amazon.com/AmazonS3/latest/userguide/WebsiteEndpoints.html,
// https://docs.aws.amazon.com/general/latest/gr/s3.html).
func bucketAttribute(p Pseudo, bucket, name string) any {
	switch name {
	case "Arn":
		return "arn:" + p.Partition + ":s3:::" + bucket
	case "DomainName":
		return bucket + ".s3." + p.URLSuffix
	case "RegionalDomainName":
		return bucket + ".s3." + p.Region + "." + p.URLSuffix
	case "DualStackDomainName":
		return bucket + ".s3.dualstack." + p.Region + "." + p.URLSuffix
	case "WebsiteURL":
		separator := "."
		switch p.Region {
		case "us-east-1", "us-west-1", "us-west-2", "eu-west-1", "ap-southeast-1", "ap-southeast-2", "ap-northeast-1", "sa-east-1", "us-gov-west-1":
			separator = "-" // the regions that are older than the dotted form
		}
		return "http://" + bucket + ".s3-website" + separator + p.Region + "." + p.URLSuffix
	}
	return nil
}

var queueURL = lazy.Regexp(`^https?://[^/]+/(\d{12})/([^/]+)$`)

// queueAttribute reads a queue's attributes off its URL, which is its physical id.
func queueAttribute(p Pseudo, r Resource, name string) any {
	if strings.HasPrefix(r.PhysicalID, "arn:") {
		return nil
	}
	account, queue := p.AccountID, r.PhysicalID
	isURL := false
	if m := queueURL().FindStringSubmatch(r.PhysicalID); m != nil {
		account, queue, isURL = m[1], m[2], true
	} else if strings.Contains(r.PhysicalID, "/") {
		return nil
	}
	switch name {
	case "Arn":
		return fmt.Sprintf("arn:%s:sqs:%s:%s:%s", p.Partition, p.Region, account, queue)
	case "QueueName":
		return queue
	case "QueueUrl":
		if isURL {
			return r.PhysicalID
		}
		return fmt.Sprintf("https://sqs.%s.%s/%s/%s", p.Region, p.URLSuffix, account, queue)
	}
	return nil
}

// ruleARN is arn:…:rule/name, with the bus between when it is not the default one.
func ruleARN(p Pseudo, r Resource) any {
	id := r.PhysicalID
	if strings.HasPrefix(id, "arn:") {
		return id
	}
	if bus, rule, ok := strings.Cut(id, "|"); ok { // CloudFormation's own physical id
		return p.arn("events", "rule/"+bus+"/"+rule, bus)
	}
	bus, _ := r.Properties["EventBusName"].(string)
	if i := strings.LastIndexByte(bus, '/'); i >= 0 {
		bus = bus[i+1:]
	}
	if bus != "" && bus != "default" {
		id = bus + "/" + id
	}
	return p.arn("events", "rule/"+id, r.PhysicalID)
}

// otherAttribute holds what fits no table.
func otherAttribute(p Pseudo, r Resource, name string) any {
	id := r.PhysicalID
	switch r.Type + "." + name {
	case "AWS::SNS::Topic.TopicName", "AWS::StepFunctions::StateMachine.Name":
		if i := strings.LastIndexByte(id, ':'); i >= 0 && strings.HasPrefix(id, "arn:") {
			return id[i+1:]
		}
	case "AWS::ECS::Service.Name":
		if arn := first(id); strings.HasPrefix(arn, "arn:") {
			return arn[strings.LastIndexByte(arn, '/')+1:]
		}
	case "AWS::EC2::EIP.AllocationId":
		if _, allocation, ok := strings.Cut(id, "|"); ok {
			return allocation
		}
	case "AWS::ECR::Repository.RepositoryUri":
		if p.AccountID != "" {
			return fmt.Sprintf("%s.dkr.ecr.%s.%s/%s", p.AccountID, p.Region, p.URLSuffix, id)
		}
	case "AWS::EC2::VPC.CidrBlock", "AWS::EC2::Subnet.CidrBlock", "AWS::EC2::Subnet.AvailabilityZone", "AWS::EC2::Subnet.VpcId", "AWS::EC2::SecurityGroup.VpcId":
		if s, ok := r.Properties[name].(string); ok && s != "" {
			return s
		}
	case "AWS::S3Express::DirectoryBucket.Arn":
		return p.arn("s3express", "bucket/"+id, id)
	case "AWS::ApiGatewayV2::Api.ApiEndpoint":
		protocol, _ := r.Properties["ProtocolType"].(string)
		scheme := map[string]string{"HTTP": "https", "WEBSOCKET": "wss"}[protocol]
		if scheme != "" {
			return fmt.Sprintf("%s://%s.execute-api.%s.%s", scheme, id, p.Region, p.URLSuffix)
		}
	case "AWS::Cognito::UserPool.ProviderName":
		return fmt.Sprintf("cognito-idp.%s.%s/%s", p.Region, p.URLSuffix, id)
	case "AWS::Cognito::UserPool.ProviderURL":
		return fmt.Sprintf("https://cognito-idp.%s.%s/%s", p.Region, p.URLSuffix, id)
	}
	return nil
}
