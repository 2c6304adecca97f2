package services

import (
	"fmt"
	"strings"
	"testing"
)

// One request would fail with "ValidationError: … Member must have length less than or equal to 20".
func TestALoadBalancerIsSentAtMost20AttributesInARequest(t *testing.T) {
	var attributes []string
	for i := 1; i <= 21; i++ {
		attributes = append(attributes, fmt.Sprintf(`{"Key": "key%02d", "Value": "true"}`, i))
	}
	desired := `{"LoadBalancerAttributes": [` + strings.Join(attributes, ",") + `]}`

	script := []exchange{
		{"ModifyLoadBalancerAttributes", "member.1.Key=key01 member.20.Key=key20 !member.21", ""},
		{"ModifyLoadBalancerAttributes", "member.1.Key=key21 !member.2.", ""},
	}
	runScript(t, updating("AWS::ElasticLoadBalancingV2::LoadBalancer", "b", `{}`, desired), "", append(script, networkBalancerRead("")...)...)
}
