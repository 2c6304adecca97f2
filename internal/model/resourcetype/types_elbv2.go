package resourcetype

var elbv2Types = []Facts{
	{
		Type:         "AWS::ElasticLoadBalancingV2::Listener",
		IDAttributes: []string{"ListenerArn"},
		Removals: []Removal{
			{Source: compared("elbv2"), Kept: "SslPolicy"},
			{Source: followed("elbv2"), Resets: values{"ListenerAttributes": AttributeDefaults}},
			{Source: unknown, Kept: "AlpnPolicy MutualAuthentication"},
		},
		NotReadBack:  []Unverified{{"Order", ignored}},
		ComparedWith: []Source{recordings},
	},
	{Type: "AWS::ElasticLoadBalancingV2::ListenerRule", IDAttributes: []string{"RuleArn"}, NotReadBack: []Unverified{{"Order", ignored}}},
	{
		Type: "AWS::ElasticLoadBalancingV2::LoadBalancer",
		Name: NameRule{
			// https://docs.aws.amazon.com/elasticloadbalancing/latest/APIReference/API_CreateLoadBalancer.html
			Property: "Name", MaxLen: 32, Reserved: []string{"^internal-"},
		},
		SharesID:     true,
		IDAttributes: []string{"LoadBalancerArn"},
		Removals: []Removal{
			{Source: followed("elbv2"), Kept: "EnablePrefixForIpv6SourceNat"},
			{Source: followed("elbv2"), Resets: values{"LoadBalancerAttributes": AttributeDefaults}},
			{Source: removal, Resets: values{"EnforceSecurityGroupInboundRulesOnPrivateLinkTraffic": "on"}},
			{Source: unknown, Kept: "IpAddressType"},
		},
		ComparedWith: []Source{recordings},
	},
	{
		Type:         "AWS::ElasticLoadBalancingV2::TargetGroup",
		Name:         NameRule{Property: "Name", MaxLen: 32},
		SharesID:     true,
		IDAttributes: []string{"TargetGroupArn"},
		AttributesChangedBy: map[string][]string{
			"AWS::ElasticLoadBalancingV2::Listener":     {"LoadBalancerArns"},
			"AWS::ElasticLoadBalancingV2::ListenerRule": {"LoadBalancerArns"},
		},
		Removals: []Removal{
			{
				Source: compared("elbv2"), Resets: values{"HealthCheckPort": Described("traffic-port (80 with GENEVE)")},
				Kept: `HealthCheckEnabled HealthCheckIntervalSeconds HealthCheckPath HealthCheckProtocol HealthCheckTimeoutSeconds
				HealthyThresholdCount UnhealthyThresholdCount`,
			},
			{Source: unknown, Kept: "Matcher"},
			{Source: followed("elbv2"), Resets: values{"TargetGroupAttributes": AttributeDefaults}},
		},
		ComparedWith:  []Source{recordings},
		SetIndirectly: []string{"Targets"},
	},
}
