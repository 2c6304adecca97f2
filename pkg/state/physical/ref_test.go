package physical

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
)

// The values were measured: https://github.com/go-to-k/cdkd/blob/8c2d2ced/docs/_generated/ref-segment-coverage.md
func TestANewResourceHasTheRefThatCloudFormationReturns(t *testing.T) {
	const tables = "arn:aws:s3tables:us-east-1:123456789012:bucket/b"
	for _, c := range []struct{ typeName, id, want string }{
		{"IAM::RolePolicy", "read|worker", "read|worker"},
		{"EKS::FargateProfile", "cluster|profile", "cluster|profile"},
		{"OpenSearchServerless::SecurityPolicy", "encryption|search", "encryption|search"},
		{"S3Tables::Namespace", tables + "|sales", tables + "|sales"},
		{"S3Tables::Table", tables + "/table/uuid", tables + "/table/uuid"},
		{"EC2::TransitGatewayRouteTablePropagation", "tgw-rtb-1|tgw-attach-2", "tgw-attach-2_tgw-rtb-1"},
		{"EC2::TransitGatewayRouteTablePropagation", "tgw-attach-2_tgw-rtb-1", "tgw-attach-2_tgw-rtb-1"},

		{"IAM::RolePolicy", "***|worker", ""},
		{"Cognito::UserPoolGroup", "pool|admins", ""},
	} {
		r := &state.Resource{ResourceType: "AWS::" + c.typeName, PhysicalID: c.id}

		RecordRef(r, nil)

		if got := r.RecordedRef(); got != c.want {
			t.Errorf("%s %s has the recorded Ref %q, want %q", c.typeName, c.id, got, c.want)
		}
	}
}

func TestOnlyAResourceOfAnEarlierReleasePassesItsRefOnToItsReplacement(t *testing.T) {
	r := &state.Resource{ResourceType: "AWS::IAM::RolePolicy", PhysicalID: "read|worker"}
	if !KeepsIDAsRef(r) {
		t.Error("the replacement of a resource without a recorded Ref would get another kind of Ref")
	}

	RecordRef(r, nil)
	if KeepsIDAsRef(r) {
		t.Error("the replacement of a resource with a recorded Ref would get none")
	}
}
