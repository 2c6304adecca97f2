package physical

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestOnlyAUseThatAWSEnforcesBlocksADelete(t *testing.T) {
	type values = map[string]any
	for name, c := range map[string]struct {
		typeName, id, userType string
		properties             values
		blocks                 bool
	}{
		"a security group in a VPC": {"AWS::EC2::VPC", "vpc-1", "AWS::EC2::SecurityGroup", values{"VpcId": "vpc-1"}, true},
		"another VPC":               {"AWS::EC2::VPC", "vpc-1", "AWS::EC2::SecurityGroup", values{"VpcId": "vpc-12"}, false},
		"a subnet group":            {"AWS::DocDB::DBSubnetGroup", "shop", "AWS::DocDB::DBCluster", values{"DBSubnetGroupName": "shop"}, true},
		"a namesake":                {"AWS::ECS::Cluster", "shop", "AWS::RDS::DBCluster", values{"DBClusterIdentifier": "shop", "DatabaseName": "shop"}, false},
		"a tag":                     {"AWS::EC2::VPC", "vpc-1", "AWS::S3::Bucket", values{"Tags": []any{values{"Key": "k", "Value": "vpc-1"}}}, false},
		"a parameter":               {"AWS::EC2::VPC", "vpc-1", "AWS::SSM::Parameter", values{"Value": "vpc-1"}, false},
		"a function's log group":    {"AWS::Lambda::Function", "f", "AWS::Logs::LogGroup", values{"LogGroupName": "/aws/lambda/f"}, false},
		"a role in a profile":       {"AWS::IAM::Role", "web", "AWS::IAM::InstanceProfile", values{"Roles": []any{"web"}}, true},
		"a role with a policy":      {"AWS::IAM::Role", "web", "AWS::IAM::Policy", values{"Roles": []any{"web"}}, false},
		"a public database":         {"AWS::EC2::VPCGatewayAttachment", "IGW|vpc-1", "AWS::RDS::DBInstance", values{"PubliclyAccessible": true}, true},
		"a private database":        {"AWS::EC2::VPCGatewayAttachment", "IGW|vpc-1", "AWS::RDS::DBInstance", values{"PubliclyAccessible": false}, false},
	} {
		user := &state.Resource{ResourceType: c.userType, Properties: c.properties}
		if got := BlocksDelete(user, &state.Resource{ResourceType: c.typeName, PhysicalID: c.id}); got != c.blocks {
			t.Errorf("%s: got %t, want %t", name, got, c.blocks)
		}
	}
}

func TestASecretIsNeededByItsDynamicReferences(t *testing.T) {
	const partial = "arn:aws:secretsmanager:eu-west-1:111111111111:secret:db"
	secret := &state.Resource{ResourceType: "AWS::SecretsManager::Secret", PhysicalID: partial + "-a1B2c3", Properties: map[string]any{"Name": "db"}}
	for password, want := range map[string]bool{
		"{{resolve:secretsmanager:" + secret.PhysicalID + ":SecretString:password::}}": true,
		"{{resolve:secretsmanager:" + partial + ":SecretString:password::}}":           true,
		"{{resolve:secretsmanager:db}}":                                                true,
		"{{resolve:secretsmanager:db-other}}":                                          false,
		secret.PhysicalID:                                                              false,
	} {
		user := &state.Resource{ResourceType: "AWS::RDS::DBCluster", Properties: map[string]any{"MasterUserPassword": password}}
		if got := Needs(user, secret); got != want {
			t.Errorf("Needs with %s = %t, want %t", password, got, want)
		}
	}
}
