package intrinsic_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

func TestAVPCHasTheIPv6BlocksThatOtherResourcesAssociate(t *testing.T) {
	tmpl, err := template.Parse([]byte(`{"Resources": {
		"Vpc": {"Type": "AWS::EC2::VPC"}, "Other": {"Type": "AWS::EC2::VPC"},
		"Four": {"Type": "AWS::EC2::VPCCidrBlock", "Properties": {"VpcId": {"Ref": "Vpc"}, "CidrBlock": "10.1.0.0/16"}},
		"Foreign": {"Type": "AWS::EC2::VPCCidrBlock", "Properties": {"VpcId": {"Ref": "Other"}, "AmazonProvidedIpv6CidrBlock": true}},
		"Six": {"Type": "AWS::EC2::VPCCidrBlock", "Properties": {"VpcId": {"Ref": "Vpc"}, "AmazonProvidedIpv6CidrBlock": true}}}}`))
	if err != nil {
		t.Fatal(err)
	}
	const first, second = "2001:db8:1::/56", "2001:db8:2::/56"
	associated := func(block string) intrinsic.Resource {
		return intrinsic.Resource{Type: "AWS::EC2::VPCCidrBlock", PhysicalID: "a", Observed: map[string]any{"Ipv6CidrBlock": block}}
	}
	for _, c := range []struct {
		name     string
		recorded any
		six      intrinsic.Resource
		want     any
	}{
		{"the block was associated after the VPC was created", nil, associated(first), []any{first}},
		{"the VPC was updated since", []any{first}, associated(first), []any{first}},
		{"the VPC had another block before", []any{first}, associated(second), []any{first, second}},
		{"the block is yet to be created", nil, intrinsic.Resource{Pending: true}, intrinsic.Unknown{Refs: []string{"Six.Ipv6CidrBlock"}}},
	} {
		scope := &intrinsic.Scope{Template: tmpl, Resources: map[string]intrinsic.Resource{
			"Vpc":     {Type: "AWS::EC2::VPC", PhysicalID: "vpc-1", Attributes: map[string]any{"Ipv6CidrBlocks": c.recorded}},
			"Foreign": associated("2001:db8:3::/56"), "Six": c.six,
		}}
		got, err := intrinsic.NewResolver(scope).Resolve(map[string]any{"Fn::GetAtt": []any{"Vpc", "Ipv6CidrBlocks"}}, "")
		if difference := cmp.Diff(c.want, got); err != nil || difference != "" {
			t.Errorf("%s: error %v, mismatch (-want +got):\n%s", c.name, err, difference)
		}
	}
}
