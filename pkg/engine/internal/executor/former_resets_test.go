package executor

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestTheFormerValuesIncludeSettingsThatARemovalResets(t *testing.T) {
	breaker := func(options map[string]any) map[string]any {
		return map[string]any{"DeploymentConfiguration": map[string]any{"DeploymentCircuitBreaker": options}}
	}

	for name, test := range map[string]struct {
		typeName                string
		previous, desired, live map[string]any
		want                    string
	}{
		"a text": {
			typeName: "AWS::ElasticLoadBalancingV2::LoadBalancer",
			desired:  map[string]any{"IpAddressType": "ipv4"},
			live:     map[string]any{"IpAddressType": "dualstack"},
			want:     `{"IpAddressType":"dualstack"}`,
		},
		"a nested setting": {
			typeName: "AWS::ECS::Service",
			previous: breaker(map[string]any{"Enable": true}),
			desired:  breaker(map[string]any{"Enable": true, "ResetOnHealthyTask": true}),
			live:     breaker(map[string]any{"Enable": true, "ResetOnHealthyTask": false}),
			want:     `{"DeploymentConfiguration.DeploymentCircuitBreaker.ResetOnHealthyTask":false}`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			req := provider.Request{Type: test.typeName, Previous: test.previous, Properties: test.desired}

			got := string(formerValues(req, provider.Snapshot{Properties: test.live}))

			if got != test.want {
				t.Errorf("the former values are %s, want %s", got, test.want)
			}
		})
	}
}
