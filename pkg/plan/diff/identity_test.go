package diff

import (
	"fmt"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

func TestAGeneratedNameCollidesWithNothing(t *testing.T) {
	for _, c := range []struct{ typeName, parent, name string }{
		{"AutoScaling::LifecycleHook", "AutoScalingGroupName", "LifecycleHookName"},
		{"BedrockAgentCore::GatewayRateLimit", "GatewayIdentifier", "RateLimitId"},
		{"Cassandra::Table", "KeyspaceName", "TableName"},
		{"CodeDeploy::DeploymentGroup", "ApplicationName", "DeploymentGroupName"},
		{"Cognito::UserPoolUser", "UserPoolId", "Username"},
		{"EKS::FargateProfile", "ClusterName", "FargateProfileName"},
		{"IoT::SoftwarePackageVersion", "PackageName", "VersionName"},
		{"IoTTwinMaker::Entity", "WorkspaceId", "EntityId"},
		{"Logs::LogStream", "LogGroupName", "LogStreamName"},
		{"Logs::MetricFilter", "LogGroupName", "FilterName"},
		{"ServiceDiscovery::Instance", "ServiceId", "InstanceId"},
		{"Timestream::Table", "DatabaseName", "TableName"},
	} {
		t.Run(c.typeName, func(t *testing.T) {
			one := func(id, more string) string {
				return fmt.Sprintf(`{%q: {"Type": "AWS::%s", "Properties": {%q: "parent"%s}}}`, id, c.typeName, c.parent, more)
			}
			if _, diags := change(t, one("Old", ""), one("New", "")); diags.HasErrors() {
				t.Errorf("an exchange without names is refused: %v", diags)
			}

			if resourcetype.Of("AWS::"+c.typeName).Slots != nil {
				return // With a name, the new logical ID takes the setting over.
			}
			named := fmt.Sprintf(`, %q: "name"`, c.name)
			_, diags := change(t, one("Old", named), one("New", named))
			if len(diags) != 1 || diags[0].Path != "Properties."+c.name {
				t.Errorf("an exchange under one name gives %v, want an error about %s", diags, c.name)
			}
		})
	}
}

func TestAFargateProfileWithoutANameCanGetOtherSelectors(t *testing.T) {
	profile := func(namespace string) string {
		return `{"P": {"Type": "AWS::EKS::FargateProfile", "Properties": {"ClusterName": "c", "Selectors": [{"Namespace": "` + namespace + `"}]}}}`
	}
	if _, diags := change(t, profile("old"), profile("new")); diags.HasErrors() {
		t.Errorf("the replacement is refused: %v", diags)
	}
}

func TestAnOmittedPartOfAnIdentifierThatIsNotGeneratedStillCollides(t *testing.T) {
	mapping := func(id string) string {
		return `{"` + id + `": {"Type": "AWS::ApiGateway::BasePathMapping", "Properties": {"DomainName": "api.example"}}}`
	}
	if _, diags := change(t, mapping("Old"), mapping("New")); !diags.HasErrors() {
		t.Error("two mappings of a domain's root are accepted")
	}
}
