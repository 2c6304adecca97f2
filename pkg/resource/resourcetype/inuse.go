package resourcetype

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// SoleBlocker returns the one type whose resources keep AWS from deleting a resource of the given type, or "". Other types can use such a
// resource without blocking its delete. IAM refuses to delete a role that is in an instance profile
// (https://docs.aws.amazon.com/IAM/latest/APIReference/API_DeleteRole.html).
func SoleBlocker(typeName string) string {
	if typeName == "AWS::IAM::Role" {
		return "AWS::IAM::InstanceProfile"
	}
	return ""
}

// UndeletableInUse returns the types whose resources AWS refuses to delete while a property of another resource names them. The caller
// must not change the result.
func UndeletableInUse() []string { return undeletableInUse }

var undeletableInUse = strings.Fields(`
	AWS::ApiGateway::Authorizer AWS::ApiGateway::Model AWS::ApiGateway::RequestValidator AWS::ApiGateway::VpcLink
	AWS::ApiGatewayV2::Authorizer AWS::ApiGatewayV2::Integration AWS::ApiGatewayV2::VpcLink AWS::AppSync::FunctionConfiguration
	AWS::AutoScaling::LaunchConfiguration AWS::Batch::ComputeEnvironment AWS::Batch::JobQueue AWS::CertificateManager::Certificate
	AWS::CloudFront::CachePolicy AWS::CloudFront::CloudFrontOriginAccessIdentity AWS::CloudFront::Function AWS::CloudFront::KeyGroup
	AWS::CloudFront::OriginAccessControl AWS::CloudFront::OriginRequestPolicy AWS::CloudFront::PublicKey
	AWS::CloudFront::ResponseHeadersPolicy AWS::DAX::ParameterGroup AWS::DAX::SubnetGroup AWS::DMS::ReplicationInstance
	AWS::DMS::ReplicationSubnetGroup AWS::DocDB::DBCluster AWS::DocDB::DBClusterParameterGroup AWS::DocDB::DBSubnetGroup
	AWS::EC2::CustomerGateway AWS::EC2::DHCPOptions AWS::EC2::EIP AWS::EC2::InternetGateway AWS::EC2::NetworkAcl
	AWS::EC2::NetworkInterface AWS::EC2::PrefixList AWS::EC2::RouteTable AWS::EC2::SecurityGroup AWS::EC2::Subnet
	AWS::EC2::TransitGateway AWS::EC2::Volume AWS::EC2::VPC AWS::EC2::VPNGateway AWS::ECS::CapacityProvider AWS::ECS::Cluster
	AWS::EFS::FileSystem AWS::EKS::Cluster AWS::ElastiCache::ParameterGroup AWS::ElastiCache::SubnetGroup
	AWS::ElasticLoadBalancingV2::TargetGroup AWS::ElasticLoadBalancingV2::TrustStore AWS::Events::Connection AWS::Events::EventBus
	AWS::IAM::Group AWS::IAM::ManagedPolicy AWS::IoT::Policy AWS::IoT::Thing AWS::Lambda::CodeSigningConfig
	AWS::MemoryDB::ParameterGroup AWS::MemoryDB::SubnetGroup AWS::MSK::Configuration AWS::Neptune::DBCluster
	AWS::Neptune::DBClusterParameterGroup AWS::Neptune::DBParameterGroup AWS::Neptune::DBSubnetGroup AWS::RDS::DBCluster
	AWS::RDS::DBClusterParameterGroup AWS::RDS::DBParameterGroup AWS::RDS::DBSubnetGroup AWS::RDS::OptionGroup
	AWS::Redshift::ClusterParameterGroup AWS::Redshift::ClusterSubnetGroup AWS::Route53::HealthCheck
	AWS::ServiceDiscovery::HttpNamespace AWS::ServiceDiscovery::PrivateDnsNamespace AWS::ServiceDiscovery::PublicDnsNamespace
	AWS::ServiceDiscovery::Service AWS::WAFv2::IPSet AWS::WAFv2::RegexPatternSet AWS::WAFv2::RuleGroup AWS::WAFv2::WebACL`)

// MapsPublicAddress reports whether a resource's properties give it a public IP address. AWS then refuses to detach the internet gateway
// of its VPC (https://docs.aws.amazon.com/AWSEC2/latest/APIReference/API_DetachInternetGateway.html).
func MapsPublicAddress(properties map[string]any) bool {
	found := properties["Scheme"] == "internet-facing" || properties["AllocationId"] != nil
	jsonvalue.Walk(properties, nil, func(path []string, leaf any) {
		if value, _ := jsonvalue.SettingText(leaf); value == "true" {
			found = found || slices.Contains(path, "PubliclyAccessible") || slices.Contains(path, "AssociatePublicIpAddress")
		}
	})
	return found
}
