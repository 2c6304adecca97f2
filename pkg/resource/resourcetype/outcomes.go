package resourcetype

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// Outcome is how an update ends that an SDK provider does not make itself. The zero value means that nothing is known beyond the schema.
type Outcome int

const (
	// KeepsResource means that CloudFormation does not replace the resource for the change.
	KeepsResource Outcome = iota + 1
	// NeedsReplacement means that CloudFormation tries the update, and replaces the resource because its handler responds with NotUpdatable.
	NeedsReplacement
	// MayNeedReplacement means that the handler decides, and that its response is not recorded.
	MayNeedReplacement
	// AlwaysFails means that the update fails on every route, and that CloudFormation does not replace the resource either.
	AlwaysFails
)

// MayReplace reports whether a plan has to announce a replacement.
func (o Outcome) MayReplace() bool { return o == NeedsReplacement || o == MayNeedReplacement }

// Edit is a change of a resource's properties. After may have values that are not known yet.
type Edit struct {
	Type          string
	Before, After map[string]any
	// UpdatePolicy is the resolved policy of the resource, or nil.
	UpdatePolicy any
}

// Outcome returns the outcome of the change of one top-level property.
func (e Edit) Outcome(property string) Outcome {
	for _, rule := range outcomeRules[e.Type] {
		if slices.Contains(strings.Fields(rule.properties), property) && e.changes(property) {
			return rule.of(e, property)
		}
	}
	return 0
}

type outcomeRule struct {
	// properties is a space-separated list of names.
	properties string
	of         func(e Edit, property string) Outcome
}

// outcomeRules has the properties that an SDK provider refuses to change or passes on to Cloud Control, if the schema does not settle the
// result. A law in pkg/providers/services finds those that are missing.
//
// Unless a row names another source, cdkd has measured it on AWS. A number is the issue that these two files cite for the measurement:
// https://github.com/go-to-k/cdkd/blob/e8d26a3510d04c226c6c69b6b24fe964b66f723b/src/analyzer/replacement-rules/evidence.ts
// https://github.com/go-to-k/cdkd/blob/ba65022b47dacbf5cc24ac53e8785533d1695e1f/src/analyzer/replacement-rules/predicates.ts
var outcomeRules = map[string][]outcomeRule{
	// An update has no field for these (https://docs.aws.amazon.com/appsync/latest/APIReference/API_UpdateGraphqlApi.html).
	"AWS::AppSync::GraphQLApi":   {{"ApiType", fixedWithDefault("GRAPHQL")}, {"Visibility", fixedWithDefault("GLOBAL")}},
	"AWS::DynamoDB::GlobalTable": {{"GlobalTableSourceArn", always(MayNeedReplacement)}},
	"AWS::EC2::Instance": {
		{"AdditionalInfo", always(KeepsResource)}, // #5630
		{"Affinity HostId KernelId RamdiskId", always(MayNeedReplacement)},
		{"BlockDeviceMappings", disksOutcome},                                                 // #5446
		{"PrivateDnsNameOptions", byPresence(KeepsResource, KeepsResource, NeedsReplacement)}, // #5630
		{"Tenancy", byPresence(NeedsReplacement, MayNeedReplacement, NeedsReplacement)},       // #5630
	},
	"AWS::EC2::NatGateway": {{"AvailabilityZoneAddresses", byPresence(NeedsReplacement, 0, 0)}}, // #2762
	"AWS::EC2::Subnet":     {{"Ipv6CidrBlock", byPresence(0, KeepsResource, 0)}},                // #5632
	// The handler responds "Volume properties other than AutoEnableIO, type, size, and IOPS cannot be updated" (#1356).
	"AWS::EC2::Volume":  {{"AvailabilityZone AvailabilityZoneId Encrypted OutpostArn SnapshotId", fixedWithDefault("")}},
	"AWS::EC2::VPC":     {{"InstanceTenancy", vpcTenancyOutcome}}, // #5449
	"AWS::ECS::Service": {{"LaunchType", launchTypeOutcome}},      // #5392
	"AWS::ElastiCache::CacheCluster": {
		{"AZMode", zoneModeOutcome}, // #5558
		{"IpDiscovery NumCacheNodes PreferredAvailabilityZone", always(KeepsResource)}, // #5444, #5545, #7038
		{"PreferredAvailabilityZones", cacheZonesOutcome},                              // #5458, #5558
	},
	replicationGroup: {
		{"AuthToken ReplicasPerNodeGroup", always(KeepsResource)},      // #7083
		{"Engine", enginesInPlace(MayNeedReplacement, "redis>valkey")}, // #7083
		{shardProperties, shardsOutcome},                               // #7100
	},
	// See validateResourceModel in https://github.com/aws-cloudformation/aws-cloudformation-resource-providers-kms.
	"AWS::KMS::Key": {
		{"KeySpec", fixedWithDefault("SYMMETRIC_DEFAULT")}, {"KeyUsage", fixedWithDefault("ENCRYPT_DECRYPT")},
		{"MultiRegion", fixedWithDefault("false")}, {"Origin", fixedWithDefault("AWS_KMS")},
	},
	"AWS::Lambda::Function": {
		{"AcceleratorConfig", always(MayNeedReplacement)},
		{"DurableConfig", byPresence(0, KeepsResource, 0)}, // #7038
	},
	// For both types of RDS, see also ImmutabilityHelper in https://github.com/aws-cloudformation/aws-cloudformation-resource-providers-rds.
	"AWS::RDS::DBCluster": {
		{"Engine", enginesInPlace(NeedsReplacement, "aurora>aurora-mysql")}, // #5467
		{"MasterUsername", always(KeepsResource)},                           // #5467
	},
	"AWS::RDS::DBInstance": {
		{"AvailabilityZone", databaseZoneOutcome}, // #7038
		{"Engine", enginesInPlace(NeedsReplacement, // #5467
			"aurora>aurora-mysql", "oracle-se>oracle-se2", "oracle-se1>oracle-se2", "oracle-ee>oracle-ee-cdb", "oracle-se2>oracle-se2-cdb")},
		{"PerformanceInsightsKMSKeyId", byPresence(0, NeedsReplacement, 0)}, // #7038
	},
	"AWS::Route53::RecordSetGroup": {{"RecordSets", recordZoneOutcome}}, // #6530
	"AWS::SNS::Subscription":       {{"Region", always(KeepsResource)}}, // #7048
}

func always(o Outcome) func(Edit, string) Outcome {
	return func(Edit, string) Outcome { return o }
}

// byPresence returns a rule that depends only on whether the property is added, gets another value or is removed.
func byPresence(added, changed, removed Outcome) func(Edit, string) Outcome {
	return func(e Edit, property string) Outcome {
		switch {
		case e.Before[property] == nil:
			return added
		case e.After[property] == nil:
			return removed
		}
		return changed
	}
}

// fixedWithDefault returns the rule for a property that nothing can change. unset is its value if the template has none, or "" if AWS
// chooses that value. Only two known values prove a change.
func fixedWithDefault(unset string) func(Edit, string) Outcome {
	known := func(v any) string {
		if v == nil {
			return unset
		}
		if text := scalarText(v); !strings.Contains(text, "{{resolve:") && !strings.Contains(text, "***") {
			return text
		}
		return ""
	}

	return func(e Edit, property string) Outcome {
		was := known(e.Before[property])
		is := known(e.After[property])
		if was == "" || is == "" || strings.EqualFold(was, is) {
			return 0
		}
		return AlwaysFails
	}
}

// enginesInPlace returns the rule for an engine. Each conversion has the form "old>new", and other is the outcome of any other pair.
func enginesInPlace(other Outcome, conversions ...string) func(Edit, string) Outcome {
	return func(e Edit, property string) Outcome {
		was := strings.ToLower(scalarText(e.Before[property]))
		is := strings.ToLower(scalarText(e.After[property]))
		switch {
		case slices.Contains(conversions, was+">"+is):
			return KeepsResource
		case was == "" || is == "" || was == is:
			return MayNeedReplacement // The live engine decides.
		}
		return other
	}
}

// disksOutcome keeps an instance only if its disks differ in nothing but DeleteOnTermination.
func disksOutcome(e Edit, property string) Outcome {
	byDevice := func(mappings any) map[string]any {
		disks := map[string]any{}
		for _, mapping := range jsonvalue.Objects(mappings) {
			ebs, _ := mapping["Ebs"].(map[string]any)
			disk := collections.Merge(mapping, map[string]any{"Ebs": collections.Omit(ebs, "DeleteOnTermination")})
			disks[scalarText(mapping["DeviceName"])] = disk
		}
		return disks
	}

	if sameAsText(byDevice(e.Before[property]), byDevice(e.After[property])) {
		return KeepsResource
	}
	return NeedsReplacement
}

func vpcTenancyOutcome(e Edit, property string) Outcome {
	if e.After[property] == nil || e.After[property] == "default" {
		return 0
	}
	return NeedsReplacement
}

// launchTypeOutcome leaves a move from or to capacity providers to the SDK provider, which makes it in place. That provider also keeps a
// service that has an added launch type already.
func launchTypeOutcome(e Edit, property string) Outcome {
	if e.changes("CapacityProviderStrategy") {
		return 0
	}
	return byPresence(MayNeedReplacement, NeedsReplacement, 0)(e, property)
}

func zoneModeOutcome(e Edit, property string) Outcome {
	switch {
	case e.After[property] != nil:
		return MayNeedReplacement
	case e.Before[property] == "cross-az" || e.After["PreferredAvailabilityZones"] != nil:
		return KeepsResource
	case e.Before["Engine"] == "memcached" && e.After["PreferredAvailabilityZone"] == nil:
		return NeedsReplacement
	}
	return MayNeedReplacement
}

// cacheZonesOutcome keeps a cluster that stays in one of its zones.
func cacheZonesOutcome(e Edit, property string) Outcome {
	was := jsonvalue.Texts(e.Before[property])
	stays := slices.ContainsFunc(jsonvalue.Texts(e.After[property]), func(zone string) bool { return slices.Contains(was, zone) })
	mayUseAnyZone := e.After[property] == nil && e.Before["AZMode"] == "cross-az"
	if len(was) == 0 || stays || mayUseAnyZone {
		return KeepsResource
	}
	return NeedsReplacement
}

func databaseZoneOutcome(e Edit, property string) Outcome {
	if e.After[property] == nil && scalarText(e.After["MultiAZ"]) == "true" {
		return KeepsResource
	}
	return byPresence(MayNeedReplacement, NeedsReplacement, MayNeedReplacement)(e, property)
}

// recordZoneOutcome is for a group whose records name their hosted zone themselves. All of them are in one zone.
func recordZoneOutcome(e Edit, property string) Outcome {
	was := jsonvalue.Objects(e.Before[property])
	is := jsonvalue.Objects(e.After[property])
	if len(was) == 0 || len(is) == 0 {
		return 0
	}

	first := Edit{Before: was[0], After: is[0]}
	if first.changes("HostedZoneId") || first.changes("HostedZoneName") {
		return MayNeedReplacement
	}
	return 0
}

func shardsOutcome(e Edit, property string) Outcome {
	if e.ReshardsOnline() {
		return KeepsResource
	}
	return byPresence(MayNeedReplacement, NeedsReplacement, MayNeedReplacement)(e, property)
}

const (
	replicationGroup = "AWS::ElastiCache::ReplicationGroup"
	shardProperties  = "NodeGroupConfiguration NumNodeGroups"
)

// OnlineResharding is the UpdatePolicy field with which CloudFormation changes the shards of a cache in place. Cloud Control can't be given
// a policy, and refuses that change.
const OnlineResharding = "UseOnlineResharding"

// HasShards reports whether OnlineResharding applies to a type.
func HasShards(typeName string) bool { return typeName == replicationGroup }

// ReshardsOnline reports whether an edit changes the shards of a cache under the policy OnlineResharding. Such an update needs a
// CloudFormation stack of its own.
func (e Edit) ReshardsOnline() bool {
	policy, _ := e.UpdatePolicy.(map[string]any)
	online := strings.EqualFold(fmt.Sprint(policy[OnlineResharding]), "true")
	return online && HasShards(e.Type) && slices.ContainsFunc(strings.Fields(shardProperties), e.changes)
}

func (e Edit) changes(property string) bool {
	return !sameAsText(e.Before[property], e.After[property])
}

// sameAsText compares two values as CloudFormation does, for which 8 and "8" are equal.
func sameAsText(a, b any) bool {
	asText := func(leaf any) any {
		if text, isScalar := jsonvalue.FormatScalar(leaf); isScalar {
			return text
		}
		return leaf
	}
	return jsonvalue.Equal(jsonvalue.Map(a, asText), jsonvalue.Map(b, asText))
}

// scalarText returns "" for a value that is absent, unknown or not a scalar.
func scalarText(v any) string {
	text, _ := jsonvalue.SettingText(v)
	return text
}
