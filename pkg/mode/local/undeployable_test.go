package local

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// In each case the deploy already fails during planning. Nothing is created, not even the SSM parameter that would be deployed before the
// invalid resource.
func TestThePlanRefusesWhatWillFail(t *testing.T) {
	network := func(cidr any) object {
		return object{"V": resource("AWS::EC2::VPC", object{"CidrBlock": "10.0.0.0/24"}), "N": resource("AWS::EC2::Subnet", object{"VpcId": ref("V"), "CidrBlock": cidr})}
	}
	cut := func(count, bits int) object {
		return object{"Fn::Select": []any{0, object{"Fn::Cidr": []any{att("V", "CidrBlock"), count, bits}}}}
	}
	for _, c := range []struct {
		name, stack string
		resources   object
		parameter   object
		want        []string
		// compared is true if `slipway diff` can still compare the template, and only warns. The deploy fails in every case.
		compared bool
	}{
		{name: "a value out of its range", resources: object{"N": resource("AWS::SQS::Queue", object{"MessageRetentionPeriod": 4})}, want: []string{"S/N", "MessageRetentionPeriod", "from 60 to 1209600"}},
		{name: "300 networks", resources: network(cut(300, 4)), want: []string{"S/N", "CidrBlock", "from 1 to 256", "300"}},
		{name: "more networks than fit", resources: network(cut(17, 4)), want: []string{"S/N", "CidrBlock", "16 fit, 17 are asked for"}},
		{name: "networks that are too small", resources: network(cut(2, 1)), want: []string{"S/N", "CidrBlock", "from /16 to /28"}},
		{name: "a VPC that can't exist", parameter: object{"Type": "AWS::EC2::VPC::Id", "Default": "mine"}, want: []string{"Parameters.Given", "AWS::EC2::VPC::Id"}},
		{name: "a zone of another region", parameter: object{"Type": "AWS::EC2::AvailabilityZone::Name", "Default": "eu-west-1a"}, want: []string{"Parameters.Given", "us-east-1"}},
		{name: "an attribute that can't be read", resources: object{"N": resource("AWS::SSM::Parameter", object{"Type": "String", "Value": att("First", "Description")})}, want: []string{"S/N", "has no attribute Description"}},
		{name: "an output that can't be resolved", resources: object{}, want: []string{"Outputs.Out", "the index is out of range"}},
		{name: "the name of the stack", stack: "my_stack", want: []string{"my_stack", "the name of the stack is not allowed"}},
		{name: "a nested stack", resources: object{"N": resource("AWS::CloudFormation::Stack", object{"TemplateURL": "https://example.com/t.json"})}, want: []string{"template", "is not in the cloud assembly"}, compared: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			template := object{"Resources": object{"First": resource("AWS::SSM::Parameter", object{"Type": "String", "Value": "v"})}}
			for id, r := range c.resources {
				template["Resources"].(object)[id] = with(r.(object), "DependsOn", "First")
			}
			if c.parameter != nil {
				template["Parameters"] = object{"Given": c.parameter}
			}
			if strings.HasPrefix(c.name, "an output") {
				template["Outputs"] = object{"Out": object{"Value": object{"Fn::Select": []any{3, []any{"a"}}}}}
			}
			stack := c.stack
			if stack == "" {
				stack = "S"
			}
			asm := writeApp(t, map[string]object{stack: template}, nil)
			p := openPlane(t, Options{Dir: t.TempDir()})
			for _, sub := range []run.Submission{
				{Command: runlog.CommandPlan, Of: runlog.CommandDeploy, Options: request.Options{Lenient: true}},
				{Command: runlog.CommandPlan, Of: runlog.CommandDeploy}, {Command: runlog.CommandDeploy},
			} {
				h := submit(t, p, asm, sub)
				if refused := h.Result == runlog.ResultFailed; refused == (c.compared && sub.Options.Lenient) {
					t.Errorf("%s, lenient %v: %s", sub.Command, sub.Options.Lenient, describeRun(t, p, h))
				}
				for _, want := range c.want {
					if !strings.Contains(describeRun(t, p, h), want) {
						t.Errorf("%s does not say %q: %s", sub.Command, want, describeRun(t, p, h))
					}
				}
			}
			if live := liveKeys(t, p); len(live) > 0 {
				t.Errorf("%v were made", live)
			}
		})
	}
}
