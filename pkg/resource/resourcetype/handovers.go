package resourcetype

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// PassedOn reports whether an SDK provider leaves the change of a top-level property to Cloud Control, although it can create a resource
// with that property. The update then needs the permissions of Cloud Control and of the type's handlers.
func (e Edit) PassedOn(property string) bool {
	if !e.changes(property) {
		return false
	}

	rule := handovers[e.Type]
	switch {
	case e.Outcome(property) != 0, slices.Contains(strings.Fields(rule.changed), property):
		return true
	case slices.Contains(strings.Fields(rule.emptied), property):
		list, isList := e.After[property].([]any)
		return e.After[property] == nil || (isList && len(list) == 0)
	}
	return e.Type == "AWS::DynamoDB::GlobalTable" && property == "Replicas" && changesReplicatedSettings(e)
}

// handover has space-separated lists of properties. Any change of those in changed is passed on, and the removal of those in emptied.
type handover struct{ changed, emptied string }

// handovers has the changes that are passed on and have no Outcome. A law in pkg/providers/services compares it with the providers.
var handovers = map[string]handover{
	"AWS::EC2::Instance":             {changed: "PropagateTagsToVolumeOnCreation"},
	"AWS::EC2::Volume":               {changed: "AvailabilityZone AvailabilityZoneId Encrypted KmsKeyId OutpostArn SnapshotId VolumeInitializationRate"},
	"AWS::ElastiCache::CacheCluster": {changed: "LogDeliveryConfigurations TransitEncryptionEnabled"},
	replicationGroup: {
		changed: "ClusterMode Durability IpDiscovery LogDeliveryConfigurations NumCacheClusters TransitEncryptionEnabled TransitEncryptionMode UserGroupIds",
		emptied: "CacheParameterGroupName SecurityGroupIds",
	},
	"AWS::ElasticLoadBalancingV2::LoadBalancer": {emptied: "SecurityGroups"},
	"AWS::ElasticLoadBalancingV2::TargetGroup":  {changed: "TargetControlPort"},
	"AWS::Glue::Database":                       {changed: "CatalogId"},
	"AWS::Logs::LogGroup":                       {changed: "LogGroupClass"},
	"AWS::RDS::DBCluster":                       {changed: "EnableHttpEndpoint EngineLifecycleSupport", emptied: "VpcSecurityGroupIds"},
	"AWS::RDS::DBInstance":                      {changed: "EngineLifecycleSupport OptionGroupName", emptied: "VPCSecurityGroups"},
}

// changesReplicatedSettings reports whether a replica gets another key or class, in a global table that keeps several replicas.
func changesReplicatedSettings(e Edit) bool {
	remaining := 0
	changed := false
	for _, was := range jsonvalue.Objects(e.Before["Replicas"]) {
		for _, is := range jsonvalue.Objects(e.After["Replicas"]) {
			if sameAsText(was["Region"], is["Region"]) {
				replica := Edit{Before: was, After: is}
				remaining++
				changed = changed || replica.changes("SSESpecification") || replica.changes("TableClass")
			}
		}
	}
	return changed && remaining > 1
}
