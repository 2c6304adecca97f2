package physical

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestTheIdentifierOfAResourceThatOnlyCdkdHasAProviderFor(t *testing.T) {
	type values = map[string]any
	for name, c := range map[string]struct {
		req     provider.Request
		id      string
		certain bool
	}{
		"a part is in the properties": {
			provider.Request{Type: "AWS::ApiGatewayV2::Authorizer", PhysicalID: "auth", Previous: values{"ApiId": "api"}, Attributes: values{"AuthorizerId": "auth"}},
			"auth|api", true,
		},
		"a name is in an ARN": {
			provider.Request{Type: "AWS::CloudTrail::Trail", PhysicalID: "arn:aws:cloudtrail:eu-west-1:111111111111:trail/audit"}, "audit", true,
		},
		"an ARN is an attribute": {
			provider.Request{Type: "AWS::S3Vectors::VectorBucket", PhysicalID: "vectors", Attributes: values{"VectorBucketArn": "arn:vectors"}},
			"arn:vectors", true,
		},
		"the attribute is missing": {provider.Request{Type: "AWS::S3Vectors::VectorBucket", PhysicalID: "vectors"}, "vectors", false},
		"a name is in lower case": {
			provider.Request{Type: "AWS::Neptune::DBCluster", PhysicalID: "graph", Previous: values{"DBClusterIdentifier": "Graph"}}, "graph", true,
		},
	} {
		if id, certain := ForeignID(c.req); id != c.id || certain != c.certain {
			t.Errorf("%s: got %q and %v, want %q and %v", name, id, certain, c.id, c.certain)
		}
	}
}
