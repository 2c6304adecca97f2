package resourcetype

var elbv2Types = []Facts{
	{
		Type:         "AWS::ElasticLoadBalancingV2::Listener",
		UniqueBy:     []string{"Port", "LoadBalancerArn"},
		IDAttributes: []string{"ListenerArn"},
		Removals: []Removal{
			{Source: compared("elbv2", 1358), Kept: "SslPolicy"},
			{Source: documentedAsKept("elasticloadbalancingv2-listener"), Kept: "ListenerAttributes"},
			{Source: unknown, Kept: "AlpnPolicy MutualAuthentication"},
		},
		NotReadBack: []Unverified{{"Order", ignored}},
		ComparedWith: []Source{
			recorded("abd08117", "cloudformation__elbv2/cfn_elbv2_gateway_load_balancer_geneve_target_group_lifecycle").about(notFoundError),
		},
		TLSSettings: []string{"AlpnPolicy", "MutualAuthentication", "SslPolicy"},
	},
	{Type: "AWS::ElasticLoadBalancingV2::ListenerRule", Contested: "Priority", IDAttributes: []string{"RuleArn"}, NotReadBack: []Unverified{{"Order", ignored}}},
	{
		Type: "AWS::ElasticLoadBalancingV2::LoadBalancer",
		Name: NameRule{
			// https://docs.aws.amazon.com/elasticloadbalancing/latest/APIReference/API_CreateLoadBalancer.html
			Property: "Name", MaxLen: 32, Reserved: []string{"^internal-"},
		},
		SharesID:     true,
		IDAttributes: []string{"LoadBalancerArn"},
		Removals: []Removal{
			{Source: reported(roadmap + "554"), Kept: "LoadBalancerAttributes"},
			{Source: removal, Resets: values{"EnforceSecurityGroupInboundRulesOnPrivateLinkTraffic": "on"}},
			{Source: unknown, Kept: "EnablePrefixForIpv6SourceNat IpAddressType"},
		},
		ComparedWith: []Source{
			recorded("abd08117", "cloudformation__elbv2/cfn_elbv2_gateway_load_balancer_geneve_target_group_lifecycle").about(notFoundError),
		},
	},
	{
		Type:            "AWS::ElasticLoadBalancingV2::TargetGroup",
		DeleteBlockedBy: []string{"AWS::ElasticLoadBalancingV2::Listener", "AWS::ElasticLoadBalancingV2::ListenerRule"},
		Name:            NameRule{Property: "Name", MaxLen: 32},
		SharesID:        true,
		IDAttributes:    []string{"TargetGroupArn"},
		AttributesChangedBy: map[string][]string{
			"AWS::ElasticLoadBalancingV2::Listener":     {"LoadBalancerArns"},
			"AWS::ElasticLoadBalancingV2::ListenerRule": {"LoadBalancerArns"},
		},
		Removals: []Removal{
			{
				Source: compared("elbv2", 1358), Resets: values{"HealthCheckPort": Described("traffic-port (80 with GENEVE)")},
				Kept: `HealthCheckEnabled HealthCheckIntervalSeconds HealthCheckPath HealthCheckProtocol HealthCheckTimeoutSeconds
				HealthyThresholdCount UnhealthyThresholdCount`,
			},
			{Source: unknown, Kept: "Matcher"},
			{Source: reported("aws/aws-cdk/pull/17111"), Kept: "TargetGroupAttributes"},
		},
		ComparedWith: []Source{
			recorded("4df2823b", "elbv2/delete_target_group_in_use_fails").about(inUseError),
		},
		SetIndirectly: []string{"Targets"},
	},
}
