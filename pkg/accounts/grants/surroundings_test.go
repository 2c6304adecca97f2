package grants

import (
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
)

func TestPermissionsRequiredByRelatedResources(t *testing.T) {
	g := iampolicy.Grants{Policies: policies(t, `{"Effect":"Allow","NotAction":["codedeploy:CreateDeployment","codedeploy:Register*","ec2:*NetworkInterface*"],"Resource":"*"}`)}
	own := []Resource{{Stack: "web", Type: "AWS::Lambda::Alias"}, {Stack: "net", Type: "AWS::EC2::Subnet"}, {Stack: "net", Type: "AWS::EC2::SecurityGroup"}}
	const group, function = "AWS::CodeDeploy::DeploymentGroup", "AWS::Lambda::Function"
	inVPC := map[string]any{"VpcConfig": map[string]any{}}
	for _, c := range []struct {
		other Resource
		lacks string
	}{
		{Resource{Stack: "web", Type: group}, "AWS::Lambda::Alias codedeploy:CreateDeployment, AWS::Lambda::Alias codedeploy:RegisterApplicationRevision"},
		{Resource{Stack: "shop", Type: group}, ""},
		{Resource{Stack: "web", Type: group, Properties: map[string]any{"ECSServices": []any{}}}, ""},
		{Resource{Stack: "web", Type: function}, ""},
		{Resource{Stack: "web", Region: "us-east-1", Type: function, Properties: inVPC}, ""},
		{Resource{Stack: "web", Type: function, Properties: inVPC}, "AWS::EC2::SecurityGroup ec2:DeleteNetworkInterface, AWS::EC2::SecurityGroup ec2:DescribeNetworkInterfaces, " +
			"AWS::EC2::Subnet ec2:DeleteNetworkInterface, AWS::EC2::Subnet ec2:DescribeNetworkInterfaces"},
	} {
		found, err := Of(g, session, append(own, c.other))
		if lacks := strings.Join(slices.Sorted(slices.Values(formatMissing(found.Lacks))), ", "); err != nil || lacks != c.lacks {
			t.Errorf("beside %+v: %q, %v", c.other, lacks, err)
		}
	}
}
