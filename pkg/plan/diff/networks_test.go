package diff

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestBlocksOfVPCsAndSubnetsFollowEC2sRules(t *testing.T) {
	const vpc = `"V":{"Type":"AWS::EC2::VPC","Properties":{"CidrBlock":"10.0.0.0/16"}}`
	subnet := func(id, vpc, block string) string {
		return `,"` + id + `":{"Type":"AWS::EC2::Subnet","Properties":{"VpcId":` + vpc + `,"CidrBlock":` + block + `}}`
	}
	const ref, cidr = `{"Ref":"V"}`, `{"Fn::Select":[0,{"Fn::Cidr":[{"Fn::GetAtt":["V","CidrBlock"]},2,1]}]}`
	for _, tt := range []struct {
		name, source string
		want         []string
	}{
		{"as they should be", vpc + subnet("A", ref, `"10.0.0.0/24"`) + subnet("B", ref, `"10.0.1.0/28"`), nil},
		{"a VPC that is too large", `"V":{"Type":"AWS::EC2::VPC","Properties":{"CidrBlock":"10.0.0.0/8"}}`,
			[]string{`V Properties.CidrBlock: must be an IPv4 block from /16 to /28`}},
		{"a subnet that is too small", vpc + subnet("A", ref, `"10.0.0.0/31"`),
			[]string{`A Properties.CidrBlock: must be an IPv4 block from /16 to /28`}},
		{"one that Fn::Cidr cuts out of a VPC that is yet to be made", vpc + subnet("A", ref, cidr),
			[]string{`A Properties.CidrBlock: must be an IPv4 block from /16 to /28`}},
		{"a subnet outside of its VPC", vpc + subnet("A", `{"Fn::GetAtt":["V","VpcId"]}`, `"10.1.0.0/24"`),
			[]string{`A Properties.CidrBlock: must lie in the block of the VPC V`}},
		{"a subnet in the VPC's second block", vpc + `,"More":{"Type":"AWS::EC2::VPCCidrBlock","Properties":{"VpcId":{"Ref":"V"},"CidrBlock":"10.1.0.0/16"}}` + subnet("A", ref, `"10.1.0.0/24"`), nil},
		{"a VPC whose second block is not known", vpc + `,"More":{"Type":"AWS::EC2::VPCCidrBlock","Properties":{"VpcId":{"Ref":"V"},"Ipv4IpamPoolId":"ipam-pool-1"}}` + subnet("A", ref, `"10.1.0.0/24"`), nil},
		{"subnets that overlap", vpc + subnet("A", ref, `"10.0.0.0/24"`) + subnet("B", ref, `"10.0.0.16/28"`),
			[]string{`B Properties.CidrBlock: must not overlap the block of A`}},
		{"equal subnets of two VPCs of one nested stack", `"N":{"Type":"AWS::CloudFormation::Stack","Properties":{"TemplateURL":"https://example.com/t.json"}}` +
			subnet("A", `{"Fn::GetAtt":["N","Outputs.One"]}`, `"10.0.0.0/24"`) + subnet("B", `{"Fn::GetAtt":["N","Outputs.Two"]}`, `"10.0.0.0/24"`) +
			subnet("C", `{"Fn::GetAtt":["N","Outputs.Two"]}`, `"10.0.0.0/24"`), []string{`C Properties.CidrBlock: must not overlap the block of B`}},
		{"subnets of another VPC that overlap", subnet("A", `"vpc-1"`, `"10.0.0.0/24"`)[1:] + subnet("B", `"vpc-1"`, `"10.0.0.0/24"`) + subnet("C", `"vpc-2"`, `"10.0.0.0/24"`),
			[]string{`B Properties.CidrBlock: must not overlap the block of A`}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var got []string
			for _, d := range Check(resources(t, "{"+tt.source+"}")) {
				got = append(got, d.Error())
			}
			if !slices.Equal(got, tt.want) {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}

func TestASubnetOutsideTheKnownBlocksOfItsVPCIsOnlyAWarning(t *testing.T) {
	in := resources(t, `{"V":{"Type":"AWS::EC2::VPC","Properties":{"CidrBlock":"10.0.0.0/16"}},
		"A":{"Type":"AWS::EC2::Subnet","Properties":{"VpcId":{"Ref":"V"},"CidrBlock":"10.1.0.0/24"}}}`)
	if diags := Check(in); diags.HasErrors() {
		t.Errorf("a new subnet is refused: %v", diags)
	}

	in.Record = &state.Record{Resources: map[string]*state.Resource{"A": {ResourceType: "AWS::EC2::Subnet", Properties: map[string]any{"CidrBlock": "10.1.0.0/24"}}}}
	if diags := Check(in); len(diags) > 0 {
		t.Errorf("a deployed subnet is reported: %v", diags)
	}
}
