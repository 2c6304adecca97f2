package services

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// These tests cover updates of EC2, ECS, Elastic Load Balancing and Route 53. The source of each value is in the type's entry in package
// resourcetype, or in its provider.

// networkVPCRead returns the requests that read a VPC. "fields" is added to its description.
func networkVPCRead(fields string) []exchange {
	vpc := exchange{"DescribeVpcs", "", "<R><vpcSet><item><vpcId>v</vpcId><state>available</state>" + fields + "</item></vpcSet></R>"}
	return slices.Concat(times(2, vpc), times(2, exchange{"DescribeVpcAttribute", "", ""}),
		[]exchange{{"DescribeSecurityGroups", "", ""}, {"DescribeNetworkAcls", "", ""}})
}

func TestARemovedSettingOfAVPCIsReset(t *testing.T) {
	for previous, reset := range map[string]exchange{
		`{"EnableDnsSupport": false}`:      {"ModifyVpcAttribute", "EnableDnsSupport.Value=true", ""},
		`{"EnableDnsHostnames": true}`:     {"ModifyVpcAttribute", "EnableDnsHostnames.Value=false", ""},
		`{"InstanceTenancy": "dedicated"}`: {"ModifyVpcTenancy", "InstanceTenancy=default", ""},
	} {
		t.Run(previous, func(t *testing.T) {
			runScript(t, updating("AWS::EC2::VPC", "v", previous, `{}`), "", append([]exchange{reset}, networkVPCRead("")...)...)
		})
	}
}

func TestTheAttributesOfAVPCOmitItsFormerBlocks(t *testing.T) {
	const blocks = `<cidrBlockAssociationSet>
		<item><associationId>primary</associationId><cidrBlockState><state>associated</state></cidrBlockState></item>
		<item><associationId>former</associationId><cidrBlockState><state>disassociated</state></cidrBlockState></item>
	</cidrBlockAssociationSet><ipv6CidrBlockAssociationSet>
		<item><ipv6CidrBlock>2001:db8:1::/56</ipv6CidrBlock><ipv6CidrBlockState><state>disassociated</state></ipv6CidrBlockState></item>
		<item><ipv6CidrBlock>2001:db8:2::/56</ipv6CidrBlock><ipv6CidrBlockState><state>associated</state></ipv6CidrBlockState></item>
	</ipv6CidrBlockAssociationSet>`

	progress, err := dialogue{}.play(t, updating("AWS::EC2::VPC", "v", `{}`, `{}`), networkVPCRead(blocks)...)
	if err != nil {
		t.Fatal(err)
	}

	for name, want := range map[string]string{"CidrBlockAssociations": "primary", "Ipv6CidrBlocks": "2001:db8:2::/56"} {
		if got := sdk.Texts(progress.Attributes[name]); !slices.Equal(got, []string{want}) {
			t.Errorf("%s is %q, want only %q", name, got, want)
		}
	}
}

func TestARemovedSettingOfAnInstanceIsReset(t *testing.T) {
	running := exchange{"DescribeInstances", "", `<R><reservationSet><item><instancesSet><item><instanceId>i</instanceId>
		<instanceState><name>running</name></instanceState></item></instancesSet></item></reservationSet></R>`}

	for previous, reset := range map[string]exchange{
		`{"Monitoring": true}`:       {"UnmonitorInstances", "InstanceId.1=i", ""},
		`{"SourceDestCheck": false}`: {"ModifyInstanceAttribute", "SourceDestCheck.Value=true", ""},
	} {
		t.Run(previous, func(t *testing.T) {
			runScript(t, updating("AWS::EC2::Instance", "i", previous, `{}`), "", reset, running, running)
		})
	}
}

func TestTheDescriptionOfARuleForAllProtocolsIsSetWithoutPorts(t *testing.T) {
	for protocol, sends := range map[string]string{"-1": "!FromPort !ToPort", "icmp": "FromPort=-1 ToPort=-1"} {
		t.Run(protocol, func(t *testing.T) {
			rule := exchange{"DescribeSecurityGroupRules", "", `<R><securityGroupRuleSet><item><securityGroupRuleId>sgr-1</securityGroupRuleId>
				<groupId>sg-1</groupId><ipProtocol>` + protocol + `</ipProtocol><fromPort>-1</fromPort><toPort>-1</toPort>
				<cidrIpv4>0.0.0.0/0</cidrIpv4></item></securityGroupRuleSet></R>`}
			req := updating("AWS::EC2::SecurityGroupEgress", "sgr-1", `{}`, `{"Description": "outbound"}`)

			runScript(t, req, "", rule, exchange{"ModifySecurityGroupRules", "Description=outbound " + sends, ""}, rule)
		})
	}
}

func TestASubnetStopsAAAARecordsBeforeItLosesItsIPv6Block(t *testing.T) {
	has := exchange{"DescribeSubnets", "", `<R><subnetSet><item><subnetId>s</subnetId><state>available</state>
		<privateDnsNameOptionsOnLaunch><enableResourceNameDnsAAAARecord>true</enableResourceNameDnsAAAARecord></privateDnsNameOptionsOnLaunch>
		<ipv6CidrBlockAssociationSet><item><associationId>a-1</associationId><ipv6CidrBlock>2001:db8::/64</ipv6CidrBlock></item>
		</ipv6CidrBlockAssociationSet></item></subnetSet></R>`}
	none := exchange{"DescribeSubnets", "", "<R><subnetSet><item><subnetId>s</subnetId><state>available</state></item></subnetSet></R>"}
	req := updating("AWS::EC2::Subnet", "s",
		`{"Ipv6CidrBlock": "2001:db8::/64", "PrivateDnsNameOptionsOnLaunch": {"EnableResourceNameDnsAAAARecord": true}}`, `{}`)

	runScript(t, req, "", has,
		exchange{"ModifySubnetAttribute", "EnableResourceNameDnsAAAARecordOnLaunch.Value=false", ""},
		exchange{"DisassociateSubnetCidrBlock", "a-1", ""},
		none, none, none, exchange{"DescribeNetworkAcls", "", ""})
}

func TestAnotherDomainLeavesAnElasticIPAddressAsItIs(t *testing.T) {
	address := exchange{"DescribeAddresses", "", "<R><addressesSet><item><domain>vpc</domain></item></addressesSet></R>"}

	runScript(t, updating("AWS::EC2::EIP", "192.0.2.1|eipalloc-1", `{"Domain": "vpc"}`, `{"Domain": "standard"}`), "", address)
}

// EC2's error would be "The parameter iops is not supported for gp2 volumes".
func TestAVolumeThatReturnsToGp2IsNotSentItsIops(t *testing.T) {
	volume := func(fields string) exchange {
		return exchange{"DescribeVolumes", "", "<R><volumeSet><item><volumeId>v</volumeId>" + fields + "</item></volumeSet></R>"}
	}
	gp3 := volume("<volumeType>gp3</volumeType><iops>3000</iops><throughput>125</throughput>")
	gp2 := volume("<volumeType>gp2</volumeType><iops>100</iops>")
	revert := updating("AWS::EC2::Volume", "v", `{"VolumeType": "gp3", "Iops": 3000, "Throughput": 125}`, `{"VolumeType": "gp2", "Iops": 100}`)

	runScript(t, revert, "", gp3, exchange{"ModifyVolume", "VolumeType=gp2 !Iops !Throughput", ""}, gp2, gp2, gp2)
}

// networkBalancerRead returns the requests that read a load balancer with the given attributes.
func networkBalancerRead(attributes string) []exchange {
	active := exchange{"DescribeLoadBalancers", "", "<LoadBalancers><member><State><Code>active</Code></State></member></LoadBalancers>"}
	return []exchange{
		active, active, {"DescribeLoadBalancerAttributes", "", "<Attributes>" + attributes + "</Attributes>"}, {"DescribeTags", "", ""},
	}
}

func TestARemovedAddressTypeOfALoadBalancer(t *testing.T) {
	const balancer = "AWS::ElasticLoadBalancingV2::LoadBalancer"
	sets := func(addressType string) []exchange {
		return append([]exchange{{"SetIpAddressType", "IpAddressType=" + addressType, ""}}, networkBalancerRead("")...)
	}

	t.Run("becomes ipv4", func(t *testing.T) {
		runScript(t, updating(balancer, "b", `{"IpAddressType": "dualstack"}`, `{}`), "", sets("ipv4")...)
	})
	t.Run("gets its former value in a rollback", func(t *testing.T) {
		req := rollingBack(balancer, "b", `{"IpAddressType": "ipv4"}`, `{}`)
		req.Former = map[string]any{"IpAddressType": "dualstack"}
		runScript(t, req, "", sets("dualstack")...)
	})
}

func TestAnAttributeThatComesAndGoesIsNotReadAtItsDefault(t *testing.T) {
	req := updating("AWS::ElasticLoadBalancingV2::LoadBalancer", "b", `{}`, `{}`)
	const attributes = `<member><Key>ddos_protection.syn_cookie.mode</Key><Value>reactive</Value></member>
		<member><Key>idle_timeout.timeout_seconds</Key><Value>90</Value></member>`

	progress, err := dialogue{}.play(t, req, networkBalancerRead(attributes)...)
	if err != nil {
		t.Fatal(err)
	}

	got := sdk.Texts(sdk.Dig(progress.Observed, "LoadBalancerAttributes/*/Key"))
	if !slices.Equal(got, []string{"idle_timeout.timeout_seconds"}) {
		t.Errorf("the attributes %q are read, want only the idle timeout", got)
	}
}

func TestUpdatesOfATargetGroup(t *testing.T) {
	const group = "AWS::ElasticLoadBalancingV2::TargetGroup"
	described := exchange{"DescribeTargetGroups", "", "<TargetGroups><member><Port>443</Port></member></TargetGroups>"}
	attributes := exchange{"DescribeTargetGroupAttributes", "", ""}
	tags := exchange{"DescribeTags", "", ""}

	t.Run("a removed health check port becomes traffic-port also with GENEVE", func(t *testing.T) {
		req := updating(group, "g", `{"Protocol": "GENEVE", "HealthCheckPort": "8080"}`, `{"Protocol": "GENEVE"}`)
		runScript(t, req, "", exchange{"ModifyTargetGroup", "HealthCheckPort=traffic-port", ""}, described, attributes, tags)
	})
	t.Run("a target is deregistered before it gets another QUIC server ID", func(t *testing.T) {
		req := updating(group, "g", `{"Targets": [{"Id": "i", "QuicServerId": "0x01"}]}`, `{"Targets": [{"Id": "i", "QuicServerId": "0x02"}]}`)
		runScript(t, req, "",
			exchange{"DeregisterTargets", "QuicServerId=0x01", ""}, exchange{"RegisterTargets", "QuicServerId=0x02", ""},
			described, exchange{"DescribeTargetHealth", "", ""}, attributes, tags)
	})
}

func TestRemovedSettingsOfAnECSService(t *testing.T) {
	breaker := func(options string) string {
		return `{"DeploymentConfiguration": {"DeploymentCircuitBreaker": {"Enable": true, ` + options + `}}}`
	}
	const custom = `"Rollback": true, "ResetOnHealthyTask": false, "ThresholdConfiguration": {"Type": "COUNT", "Value": 7}`

	for name, test := range map[string]struct{ from, to, sends string }{
		"removed monitoring gets an empty list of metrics": {
			`{"Monitoring": {"MetricConfigurations": [{"MetricNames": ["CPUUtilization"], "ResolutionSeconds": 20}]}}`, `{}`,
			`"monitoring":{"metricConfigurations":[]}`,
		},
		"removed options of the circuit breaker are reset": {
			breaker(custom), breaker(`"Rollback": true`), `"resetOnHealthyTask":true "type":"BOUNDED_PERCENT" "value":50`,
		},
		"options that stay are sent as they are": {
			breaker(custom), breaker(`"Rollback": true, "ResetOnHealthyTask": false`), `"resetOnHealthyTask":false "type":"BOUNDED_PERCENT"`,
		},
		"options that no template had are not sent": {
			breaker(`"Rollback": true`), breaker(`"Rollback": false`), `"rollback":false !resetOnHealthyTask !thresholdConfiguration`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			req := updating("AWS::ECS::Service", "arn:aws:ecs:eu-west-1:123456789012:service/c/s", test.from, test.to)
			runScript(t, req, "", exchange{"UpdateService", test.sends, "{}"}, serviceIs("COMPLETED"))
		})
	}
}

func TestAnUpdateOfAnECSClusterWaitsForItsAttachments(t *testing.T) {
	cluster := func(attachments string) exchange {
		return exchange{"DescribeClusters", "ATTACHMENTS", `{"clusters": [{"status": "ACTIVE", "attachmentsStatus": "` + attachments + `"}]}`}
	}
	before := cluster("UPDATE_COMPLETE")
	update := exchange{"UpdateCluster", `"namespace":"internal"`, "{}"}
	req := updating("AWS::ECS::Cluster", "c", `{}`, `{"ServiceConnectDefaults": {"Namespace": "internal"}}`)

	t.Run("until they are complete", func(t *testing.T) {
		runScript(t, req, "", before, update, cluster("UPDATE_IN_PROGRESS"), cluster("UPDATE_COMPLETE"), cluster("UPDATE_COMPLETE"))
	})
	t.Run("and fails with them", func(t *testing.T) {
		runScript(t, req, "could not set up", before, update, cluster("UPDATE_IN_PROGRESS"), cluster("UPDATE_FAILED"))
	})
	t.Run("but not for an earlier failure", func(t *testing.T) {
		runScript(t, req, "", before, update, cluster("UPDATE_FAILED"), cluster("UPDATE_FAILED"))
	})
}

// Route 53 would disassociate all VPCs but the last, and then fail with LastVPCAssociation.
func TestAPrivateZoneKeepsItsVPCsIfTheTemplateListsNone(t *testing.T) {
	const two = `{"VPCs": [{"VPCId": "a", "VPCRegion": "eu-west-1"}, {"VPCId": "b", "VPCRegion": "eu-west-1"}]}`
	zone := exchange{"GetHostedZone", "", `<R><HostedZone><Name>example.</Name></HostedZone><VPCs>
		<VPC><VPCId>a</VPCId><VPCRegion>eu-west-1</VPCRegion></VPC><VPC><VPCId>b</VPCId><VPCRegion>eu-west-1</VPCRegion></VPC></VPCs></R>`}

	for _, to := range []string{`{}`, `{"VPCs": []}`} {
		t.Run(to, func(t *testing.T) {
			runScript(t, updating("AWS::Route53::HostedZone", "Z", two, to), "", zone, exchange{"ListTagsForResource", "", "<R></R>"})
		})
	}
}
