package intrinsic_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Every derived attribute must exist in the type's schema.
func TestDerivedAttributesExist(t *testing.T) {
	scope := &intrinsic.Scope{Pseudo: intrinsic.PseudoFor("123456789012", "eu-west-1", "S")}
	derived := 0
	names := []string{"Arn", "Id", "Name", "KeyId", "GroupId", "VpcId", "SubnetId", "TopicArn", "TopicName", "QueueUrl", "QueueName", "DBInstanceArn", "DBClusterArn", "DomainName",
		"RegionalDomainName", "DualStackDomainName", "WebsiteURL", "RepositoryUri", "AllocationId", "PublicIp", "BackupVaultArn", "ProviderName", "ProviderURL", "UserPoolId", "ApiId", "RestApiId",
		"DeploymentId", "AuthorizerId", "FileSystemId", "AccessPointId", "InstanceId", "VolumeId", "RouteTableId", "InternetGatewayId", "NatGatewayId", "LaunchTemplateId", "LoadBalancerArn",
		"TargetGroupArn", "ListenerArn", "RuleArn", "PolicyArn", "ServiceArn", "TaskDefinitionArn", "FunctionArn", "LayerVersionArn"}
	for _, name := range schema.Names() {
		typ, _ := schema.Lookup(name)
		if len(typ.Attributes) == 0 {
			continue
		}
		for _, attribute := range names {
			r := intrinsic.Resource{Type: name, PhysicalID: "thing"}
			if _, ok := intrinsic.Attribute(scope, r, attribute); !ok {
				continue
			}
			derived++
			if !typ.IsAttribute(attribute) && !identifies(typ, attribute) {
				t.Errorf("%s has no attribute %s", name, attribute)
			}
		}
	}
	t.Logf("%d attributes are derived", derived)
}

// identifies reports whether a name is part of the type's primary identifier. For some types, Fn::GetAtt can read those parts too.
func identifies(typ *schema.Type, name string) bool {
	for _, path := range typ.PrimaryIdentifier {
		if path == name {
			return true
		}
	}
	return false
}
