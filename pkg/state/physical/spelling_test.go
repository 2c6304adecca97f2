package physical

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestOtherSpellingsOfAnIDMeanTheSameResource(t *testing.T) {
	for _, c := range []struct {
		typeName, a, b string
		same           bool
	}{
		{"AWS::IAM::Role", "Deployer", "deployer", true},
		{"AWS::RDS::DBInstance", "Orders", "orders", true},
		{"AWS::Route53::HostedZone", "Z1", "/hostedzone/Z1", true},
		{"AWS::Route53::RecordSet", "Z1|api.example.com.|A", "Z1|API.example.com|A", true},
		{"AWS::DynamoDB::Table", "Orders", "orders", false},
	} {
		keys := Keys("us-east-1", &state.Resource{ResourceType: c.typeName, PhysicalID: c.a})
		others := Keys("us-east-1", &state.Resource{ResourceType: c.typeName, PhysicalID: c.b})
		if got := slices.ContainsFunc(others, func(key string) bool { return slices.Contains(keys, key) }); got != c.same {
			t.Errorf("%s and %s are one %s: got %t, want %t", c.a, c.b, c.typeName, got, c.same)
		}
	}
}

func TestAPartialARNIsStoredAsTheName(t *testing.T) {
	function, _ := schema.Lookup("AWS::Lambda::Function")
	attributes := map[string]any{"Arn": "arn:aws:lambda:us-east-1:123456789012:function:worker"}
	if got := (Described{Type: function}).CanonicalID("123456789012:function:worker", attributes); got != "worker" {
		t.Errorf("got %s, want worker", got)
	}
}
