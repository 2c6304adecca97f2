package resourcetype

// keptByBalancers has measured that CloudFormation keeps removed attributes, and the removed settings of a listener.
var keptByBalancers = comparedAt("a9d53ec6", "src/provisioning/providers/elbv2/shared.ts")

var elbv2Types = []Facts{
	{
		Type:         "AWS::ElasticLoadBalancingV2::Listener",
		UniqueBy:     []string{"Port", "LoadBalancerArn"},
		IDAttributes: []string{"ListenerArn"},
		Removals:     []Removal{{Source: keptByBalancers, Kept: "AlpnPolicy ListenerAttributes MutualAuthentication SslPolicy"}},
		NotReadBack:  []Unverified{{"Order", ignored}},
		ComparedWith: []Source{
			recorded("abd08117", "cloudformation__elbv2/cfn_elbv2_gateway_load_balancer_geneve_target_group_lifecycle").about(notFoundError),
		},
		TLSSettings: []string{"AlpnPolicy", "MutualAuthentication", "SslPolicy"},
		Network:     Network{ForwardsBy: "DefaultActions"},
	},
	{
		Type:         "AWS::ElasticLoadBalancingV2::ListenerRule",
		Contested:    "Priority",
		IDAttributes: []string{"RuleArn"},
		NotReadBack:  []Unverified{{"Order", ignored}},
		Network:      Network{ForwardsBy: "Actions"},
	},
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
			{
				Source: comparedAt("096acec1", "src/provisioning/providers/elbv2/load-balancer-update.ts"),
				Resets: values{"IpAddressType": "ipv4"},
			},
			{Source: measuredRemovals, Kept: "EnablePrefixForIpv6SourceNat"},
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
				Source: comparedAt("a9d53ec6", "src/provisioning/providers/elbv2/target-group.ts"),
				Resets: values{"HealthCheckPort": "traffic-port"},
				Kept: `HealthCheckEnabled HealthCheckIntervalSeconds HealthCheckPath HealthCheckProtocol HealthCheckTimeoutSeconds
				HealthyThresholdCount Matcher UnhealthyThresholdCount`,
			},
			{Source: reported("aws/aws-cdk/pull/17111"), Kept: "TargetGroupAttributes"},
		},
		ComparedWith: []Source{
			recorded("4df2823b", "elbv2/delete_target_group_in_use_fails").about(inUseError),
		},
		SetIndirectly: []string{"Targets"},
	},
}
