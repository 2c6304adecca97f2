package cloudcontrol

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

func TestTheModelThatAHandlerGets(t *testing.T) {
	for _, c := range []struct{ name, typeName, previous, desired, live, want string }{
		{
			"a stack set gets its URL in place of the body", "AWS::CloudFormation::StackSet",
			`{"TemplateURL":"u"}`, `{"TemplateURL":"u","Description":"d"}`, `{"TemplateBody":"b"}`, `{"Description":"d","TemplateURL":"u"}`,
		},
		{
			"a stack set whose body is not read back", "AWS::CloudFormation::StackSet",
			`{"TemplateURL":"u"}`, `{"TemplateURL":"v"}`, `{}`, `{"TemplateURL":"v"}`,
		},
		{
			"a stack set changes from a URL to a body", "AWS::CloudFormation::StackSet",
			`{"TemplateURL":"u"}`, `{"TemplateBody":"c"}`, `{"TemplateBody":"b"}`, `{"TemplateBody":"c"}`,
		},
		{
			"a restored database is resized without its snapshot", "AWS::RDS::DBInstance",
			`{"DBSnapshotIdentifier":"s","DBInstanceClass":"a","MasterUserPassword":"p"}`, `{"DBSnapshotIdentifier":"s","DBInstanceClass":"b","MasterUserPassword":"p"}`,
			`{"DBInstanceClass":"a"}`, `{"DBInstanceClass":"b"}`,
		},
		{
			"another snapshot is left to the handler", "AWS::RDS::DBInstance",
			`{"DBSnapshotIdentifier":"s"}`, `{"DBSnapshotIdentifier":"t"}`, `{}`, `{"DBSnapshotIdentifier":"t"}`,
		},
		{
			"removed pod identities are reset", "AWS::EKS::Addon",
			`{"PodIdentityAssociations":[{"RoleArn":"r","ServiceAccount":"s"}]}`, `{}`, `{}`, `{"PodIdentityAssociations":[]}`,
		},
		{
			"an object keeps what AWS has added, and gets what AWS does not return", "AWS::OpenSearchService::Domain",
			`{"EBSOptions":{"VolumeSize":10,"EBSEnabled":true}}`, `{"EBSOptions":{"VolumeSize":11,"EBSEnabled":true}}`,
			`{"EBSOptions":{"VolumeSize":10,"Iops":3000}}`, `{"EBSOptions":{"VolumeSize":11,"EBSEnabled":true,"Iops":3000}}`,
		},
		{
			"a feature that somebody has turned on is kept", "AWS::OpenSearchService::Domain",
			`{}`, `{"IPAddressType":"ipv4"}`,
			`{"AIMLOptions":{"S3VectorsEngine":{"Enabled":true}}}`, `{"AIMLOptions":{"S3VectorsEngine":{"Enabled":true}},"IPAddressType":"ipv4"}`,
		},
		{
			"a null in a list is taken out", "AWS::S3::Bucket",
			`{"MetricsConfigurations":[{"Id":"a"}]}`, `{"MetricsConfigurations":[{"Id":"a"}],"AbacStatus":"Enabled"}`,
			`{"MetricsConfigurations":[{"Id":"a","TagFilters":[null]}]}`, `{"MetricsConfigurations":[{"Id":"a"}],"AbacStatus":"Enabled"}`,
		},
		{
			"a create-only field that AWS does not return is not sent", "AWS::EKS::Cluster",
			`{"KubernetesNetworkConfig":{"IpFamily":"ipv4"}}`, `{"KubernetesNetworkConfig":{"IpFamily":"ipv4","ElasticLoadBalancing":{"Enabled":true}}}`,
			`{}`, `{"KubernetesNetworkConfig":{"ElasticLoadBalancing":{"Enabled":true}}}`,
		},
	} {
		model := func(text string) map[string]any {
			m, err := decode(text)
			if err != nil {
				t.Fatal(err)
			}
			return m
		}
		typ, _ := schema.Lookup(c.typeName)
		if got := apply(t, model(c.live), Patch(typ, model(c.previous), model(c.desired), model(c.live))); !jsonvalue.Equal(got, model(c.want)) {
			t.Errorf("%s: the patched model is %v, want %s", c.name, got, c.want)
		}
	}
}
