package resourcetype

// These sources have measured what CloudFormation does with several settings that are removed from a template.
var (
	instanceUpdates = comparedAt("3f63aeba", "src/provisioning/providers/ec2/instance-update.ts")
	ignoredRemovals = reported("go-to-k/cdk-real-drift/blob/c00ed982/src/revert/plan.ts")
)

var ec2Types = []Facts{
	{
		Type: "AWS::EC2::ClientVpnEndpoint",
		Removals: []Removal{
			{Source: unknown, Kept: "DevicePostureOptions DisconnectOnSessionTimeout SplitTunnel"},
			{Source: measuredRemovals, Kept: "ClientConnectOptions ClientLoginBannerOptions ClientRouteEnforcementOptions Description " +
				"SecurityGroupIds SelfServicePortal SessionTimeoutHours VpcId VpnPort"},
		},
	},
	{Type: "AWS::EC2::ClientVpnTargetNetworkAssociation", HadIDAttribute: true},
	{Type: "AWS::EC2::EgressOnlyInternetGateway", Quota: 5},
	{
		Type:          "AWS::EC2::EIP",
		IDAttributes:  []string{"PublicIp"},
		Removals:      []Removal{{Source: comparedAt("35bc8295", "src/provisioning/providers/ec2/igw-eip.ts"), Kept: "Domain"}},
		NotReadBack:   []Unverified{{"Domain", ignored}},
		Quota:         5,
		SetIndirectly: []string{"InstanceId"},
		Attribute:     addressAttribute,
		Identity:      Identity{Contains: "|"},
	},
	{Type: "AWS::EC2::EIPAssociation", Sets: Setter{"EIP", []string{"InstanceId"}}},
	{Type: "AWS::EC2::GatewayRouteTableAssociation", Slots: []Slot{{On: "GatewayId"}}},
	{
		Type:         "AWS::EC2::Instance",
		SharesID:     true,
		IDAttributes: []string{"InstanceId"},
		AttributesChangedBy: map[string][]string{
			"AWS::EC2::EIP": {"PublicDnsName", "PublicIp"}, "AWS::EC2::EIPAssociation": {"PublicDnsName", "PublicIp"},
		},
		Safeguards: []Safeguard{protection("DisableApiTermination", "false", "true")},
		Removals: []Removal{
			{Source: instanceUpdates, Kept: "CreditSpecification MetadataOptions", Resets: values{"Monitoring": false, "SourceDestCheck": true}},
			// CloudFormation fails an update that removes one of these settings, so they keep their values there too.
			{Source: instanceUpdates.ofAPIOnly(), Kept: "DisableApiTermination InstanceInitiatedShutdownBehavior InstanceType"},
			{Source: comparedAt("101e91e1", "src/provisioning/providers/ec2/instance-ebs-optimized.ts").ofAPIOnly(), Kept: "EbsOptimized"},
			{
				Source: unknown,
				Kept:   under("MetadataOptions", "HttpEndpoint HttpProtocolIpv6 HttpPutResponseHopLimit HttpTokens InstanceMetadataTags"),
			},
		},
		ComparedWith: []Source{
			recorded("4df2823b", "ec2/terminate_instance_with_disable_api_termination_fails").about(protectedError),
		},
		UnusableEarly: true,
		Console:       ConsolePage{Path: "ec2/home?region={region}#InstanceDetails:instanceId={id}"},
		Policies:      Policies{ReceivesSignals: true},
	},
	{
		Type:           "AWS::EC2::InternetGateway",
		IDAttributes:   []string{"InternetGatewayId"},
		DeletedAfter:   []string{"AWS::EC2::VPCGatewayAttachment", "AWS::EC2::NatGateway"},
		HoldsAddresses: true,
		Quota:          5,
		Network:        Network{ServesWholeVPC: true},
	},
	{
		Type:              "AWS::EC2::LaunchTemplate",
		Name:              NameRule{Property: "LaunchTemplateName", MaxLen: 128},
		IDAttributes:      []string{"LaunchTemplateId"},
		RestoredAttribute: "LatestVersionNumber",
		ComparedWith: []Source{
			recorded("abd08117", "cloudformation__ec2/deploy_ec2_instance_launch_template_nonexistent_version_rejected").about(notFoundError),
		},
	},
	{
		Type:         "AWS::EC2::NatGateway",
		IDAttributes: []string{"NatGatewayId"},
		Console:      ConsolePage{Path: "vpcconsole/home?region={region}#NatGatewayDetails:natGatewayId={id}"},
	},
	{
		Type: "AWS::EC2::NetworkAcl",
		ComparedWith: []Source{
			recorded("4df2823b", "cloudformation__ec2/deploy_ec2_network_acl_entry_and_subnet_association_round_trip_and_delete").
				about(notFoundError),
		},
	},
	{
		Type:   "AWS::EC2::NetworkAclEntry",
		IDFrom: []string{"NetworkAclId", "RuleNumber", "Egress/=false"},
		ComparedWith: []Source{
			recorded("4df2823b", "ec2/network_acl_entry_create_duplicate_delete").about(notFoundError),
		},
	},
	{Type: "AWS::EC2::NetworkInterface", IDAttributes: []string{"Id"}},
	{Type: "AWS::EC2::NetworkInterfaceAttachment", Sets: Setter{"InstanceId", []string{"NetworkInterfaces"}}},
	{Type: "AWS::EC2::NetworkInterfacePermission", Access: Access{Grants: "use of a network interface", Grantee: "AwsAccountId"}},
	{
		Type:     "AWS::EC2::Route",
		UniqueBy: []string{"DestinationCidrBlock", "RouteTableId"},
		IDFrom:   []string{"RouteTableId", "DestinationCidrBlock/DestinationIpv6CidrBlock/DestinationPrefixListId"},
		Network:  Network{Routes: true},
	},
	{
		Type:         "AWS::EC2::RouteTable",
		IDAttributes: []string{"RouteTableId"},
		DeletedAfter: []string{"AWS::EC2::Route", "AWS::EC2::SubnetRouteTableAssociation"},
	},
	{
		Type: "AWS::EC2::SecurityGroup",
		DeleteBlockedBy: []string{
			"AWS::EC2::Instance", "AWS::EC2::VPCEndpoint", "AWS::ECS::Service", "AWS::ElasticLoadBalancingV2::LoadBalancer", "AWS::Lambda::Function",
			"AWS::RDS::DBCluster", "AWS::RDS::DBInstance",
		},
		Name: NameRule{
			// https://docs.aws.amazon.com/AWSEC2/latest/APIReference/API_CreateSecurityGroup.html
			Property: "GroupName", MaxLen: 255, Reserved: []string{"^sg-"},
		},
		// https://docs.aws.amazon.com/AWSEC2/latest/APIReference/API_CreateSecurityGroup.html
		UniqueBy: []string{"GroupName", "VpcId"},
		// https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-resource-ec2-securitygroup.html#aws-resource-ec2-securitygroup-return-values
		RefIsNameWithout: "VpcId",
		Identity:         Identity{HasAliases: true},
		IDAttributes:     []string{"GroupId", "Id"},
		NotReadBack:      []Unverified{{"FromPort ToPort", ignored}},
		ComparedWith: []Source{
			recorded("4df2823b", "ec2__lambda/xsvc_ec2_3_lambda_vpc_eni_dependency_violation_rejected").about(inUseError),
		},
		DeletedAfter:    []string{"AWS::EC2::SecurityGroupIngress", "AWS::EC2::SecurityGroupEgress", "AWS::Lambda::Function"},
		HoldsInterfaces: true,
		InlineSlots: []InlineSlot{
			{"SecurityGroupIngress", "AWS::EC2::SecurityGroupIngress", "GroupId"},
			{"SecurityGroupEgress", "AWS::EC2::SecurityGroupEgress", "GroupId"},
		},
		AccessLists:        []string{"SecurityGroupIngress"},
		AllSettersListed:   true,
		PropertyAttributes: []string{"VpcId"},
		Console:            ConsolePage{Path: "ec2/home?region={region}#SecurityGroup:groupId={id}"},
		Access:             Access{Form: DefaultEgress},
	},
	{
		Type: "AWS::EC2::SecurityGroupEgress",
		// The CDK adds the same rule to every stack that needs it.
		Slots: []Slot{{
			On:     "GroupId IpProtocol FromPort? ToPort? CidrIp? CidrIpv6? DestinationPrefixListId? DestinationSecurityGroupId?",
			Shared: true,
		}},
		AttachesTo: []string{"GroupId"},
		Access:     Access{Form: EgressRule, Targets: []string{"GroupId", "GroupName"}},
	},
	{
		Type: "AWS::EC2::SecurityGroupIngress",
		IDFrom: []string{
			"GroupId", "IpProtocol", "FromPort/=-1", "ToPort/=-1", "CidrIp/CidrIpv6/SourcePrefixListId/SourceSecurityGroupId",
		},
		Identity: Identity{StoredWithoutSource: true},
		// The CDK adds the same rule to every stack that needs it.
		Slots: []Slot{{
			On:     "GroupId IpProtocol FromPort? ToPort? CidrIp? CidrIpv6? SourcePrefixListId? SourceSecurityGroupId? SourceSecurityGroupName?",
			Shared: true,
		}},
		AttachesTo: []string{"GroupId"},
		Access:     Access{Form: IngressRule, Targets: []string{"GroupId", "GroupName"}},
	},
	{
		Type: "AWS::EC2::Subnet",
		// Subnets don't overlap (https://docs.aws.amazon.com/vpc/latest/userguide/subnet-sizing.html).
		UniqueBy:     []string{"CidrBlock", "VpcId"},
		SharesID:     true,
		IDAttributes: []string{"SubnetId"},
		AttributesChangedBy: map[string][]string{
			"AWS::EC2::SubnetCidrBlock":             {"Ipv6CidrBlocks"},
			"AWS::EC2::SubnetNetworkAclAssociation": {"NetworkAclAssociationId"},
		},
		Removals: []Removal{
			// EC2 can't remove an IPv6 block from a subnet while these settings use the block.
			{Source: removal, Resets: values{"AssignIpv6AddressOnCreation": false, "EnableDns64": false}},
			{Source: ignoredRemovals, Kept: "PrivateDnsNameOptionsOnLaunch"},
			{Source: unknown, Kept: "MapPublicIpOnLaunch"},
		},
		DeletedAfter:       []string{"AWS::EC2::SubnetRouteTableAssociation", "AWS::Lambda::Function"},
		HoldsInterfaces:    true,
		PropertyAttributes: []string{"AvailabilityZone", "CidrBlock", "VpcId"},
		Console:            ConsolePage{Path: "vpcconsole/home?region={region}#SubnetDetails:subnetId={id}"},
		Network:            Network{DividesVPC: true, IPv6From: "AWS::EC2::SubnetCidrBlock", IPv6Target: "SubnetId"},
	},
	{Type: "AWS::EC2::SubnetCidrBlock", Sets: Setter{"SubnetId", []string{"Ipv6CidrBlock"}}},
	{Type: "AWS::EC2::SubnetNetworkAclAssociation", Slots: []Slot{{On: "SubnetId"}}},
	{Type: "AWS::EC2::SubnetRouteTableAssociation", Slots: []Slot{{On: "SubnetId"}}, Network: Network{Routes: true}},
	{Type: "AWS::EC2::TransitGateway", Quota: 5},
	{Type: "AWS::EC2::TransitGatewayPolicyTableAssociation", Exclusive: []string{"TransitGatewayAttachmentId"}},
	{Type: "AWS::EC2::TransitGatewayRouteTableAssociation", Slots: []Slot{{On: "TransitGatewayAttachmentId"}}},
	{
		Type:         "AWS::EC2::Volume",
		SharesID:     true,
		IDAttributes: []string{"VolumeId"},
		// This is the maximum length of a tag value. The name goes into a tag, because EC2 generates snapshot IDs itself.
		SnapshotNameLen: 255,
		RestoreSources:  []string{"SnapshotId"},
		Removals:        []Removal{{Source: ignoredRemovals, Kept: "VolumeType"}, {Source: unknown, Kept: "MultiAttachEnabled"}},
		ComparedWith: []Source{
			recorded("4df2823b", "ec2/volume_delete_while_attached_fails").about(inUseError),
		},
		UnusableEarly: true,
	},
	{
		Type:      "AWS::EC2::VolumeAttachment",
		Exclusive: []string{"VolumeId", "InstanceId Device"},
		Sets:      Setter{"InstanceId", []string{"BlockDeviceMappings", "Volumes"}},
	},
	{
		Type:                "AWS::EC2::VPC",
		IDAttributes:        []string{"VpcId"},
		AttributesChangedBy: map[string][]string{"AWS::EC2::VPCCidrBlock": {"CidrBlockAssociations", "Ipv6CidrBlocks"}},
		Removals: []Removal{{
			Source: comparedAt("2ee3c0dc", "src/provisioning/providers/ec2/vpc.ts"),
			Resets: values{"EnableDnsHostnames": false, "EnableDnsSupport": true, "InstanceTenancy": "default"},
		}},
		DeletedAfter: []string{
			"AWS::EC2::Subnet", "AWS::EC2::SecurityGroup", "AWS::EC2::InternetGateway", "AWS::EC2::EgressOnlyInternetGateway",
			"AWS::EC2::VPCGatewayAttachment", "AWS::EC2::RouteTable",
		},
		Quota:              5,
		PropertyAttributes: []string{"CidrBlock"},
		Console:            ConsolePage{Path: "vpcconsole/home?region={region}#VpcDetails:VpcId={id}"},
		Network:            Network{IsVPC: true, IPv6From: "AWS::EC2::VPCCidrBlock", IPv6Target: "VpcId", ServesWholeVPC: true},
	},
	{Type: "AWS::EC2::VPCCidrBlock", Network: Network{ExtendsVPC: true}},
	{Type: "AWS::EC2::VPCDHCPOptionsAssociation", Slots: []Slot{{On: "VpcId"}}},
	{
		Type:         "AWS::EC2::VPCEndpoint",
		IDAttributes: []string{"Id"},
		Access:       Access{OpenWithout: "PolicyDocument"},
		Removals:     []Removal{{Source: measuredRemovals, Kept: "DnsOptions IpAddressType PrivateDnsEnabled"}},
		ComparedWith: []Source{
			recorded("abd08117", "cloudformation__ec2/deploy_ec2_interface_vpc_endpoint_dns_entries_match_getatt_and_delete").about(notFoundError),
		},
		UnusableEarly: true,
	},
	{
		Type:   "AWS::EC2::VPCEndpointServicePermissions",
		Slots:  []Slot{{On: "ServiceId"}},
		Access: Access{Grants: "use of an endpoint service", Grantee: "AllowedPrincipals"},
	},
	{
		Type:           "AWS::EC2::VPCGatewayAttachment",
		IDFrom:         []string{"InternetGatewayId/VpnGatewayId", "VpcId"},
		DeletedAfter:   []string{"AWS::EC2::NatGateway"},
		HoldsAddresses: true,
		ComparedWith: []Source{
			recordedStack("cloudformation/resources/test_ec2.py#L207").about("the value of Ref"),
		},
		Ref:     gatewayAttachmentRef,
		Network: Network{AttachesGateway: true, ServesWholeVPC: true},
	},
	{Type: "AWS::EC2::VPNConnection", UpdatedInPlace: []string{"CustomerGatewayId"}},
	{Type: "AWS::EC2::VPNGateway", Quota: 5},
}
