package resourcetype

import (
	"fmt"
	"strings"
)

// serviceUpdates has measured what CloudFormation does with the settings that are removed from a service.
var serviceUpdates = comparedAt("9ae54b07", "src/provisioning/providers/ecs/service-update.ts")

var ecsTypes = []Facts{
	{
		Type: "AWS::ECS::Cluster",
		Name: NameRule{Property: "ClusterName", MaxLen: 255},
		ARN:  ARN{"Arn", "ecs", "cluster/{id}"},
		Removals: []Removal{
			{Source: removal, Resets: values{"ClusterSettings": []any{values{"Name": "containerInsights", "Value": "disabled"}}}},
		},
		ComparedWith: []Source{
			recorded("4df2823b", "ecs/concurrent_cluster_delete_race").about("its status after a delete"),
		},
		Console: ConsolePage{Path: "ecs/v2/clusters/{id}?region={region}"},
	},
	{
		Type:  "AWS::ECS::ClusterCapacityProviderAssociations",
		Slots: []Slot{{On: "Cluster"}},
		Sets:  Setter{"Cluster", []string{"CapacityProviders", "DefaultCapacityProviderStrategy"}},
	},
	{
		Type:           "AWS::ECS::Service",
		Name:           NameRule{Property: "ServiceName", MaxLen: 255},
		IDAttributes:   []string{"ServiceArn"},
		UpdatedInPlace: []string{"DeploymentController", "DeploymentController/Type"},
		Removals: []Removal{
			{Source: compared("ecs", 1170), Kept: "DeploymentConfiguration DeploymentConfiguration.DeploymentCircuitBreaker " +
				"DeploymentConfiguration.MinimumHealthyPercent"},
			{Source: unknown, Kept: "DeploymentConfiguration.BakeTimeInMinutes DeploymentConfiguration.MaximumPercent DeploymentConfiguration.Strategy"},
			{
				Source: measuredIn("5ff1695fb0", "2026-12-05-7685-ecs-deployment-alarms-removal"),
				Resets: values{"DeploymentConfiguration.Alarms": Described("no alarms")},
			},
			{Source: serviceUpdates, Kept: "AvailabilityZoneRebalancing EnableECSManagedTags", Resets: values{
				"DeploymentConfiguration.DeploymentCircuitBreaker.ResetOnHealthyTask":     true,
				"DeploymentConfiguration.DeploymentCircuitBreaker.ThresholdConfiguration": values{"Type": "BOUNDED_PERCENT", "Value": 50},
				"Monitoring": values{"MetricConfigurations": []any{}},
			}},
			// CloudFormation keeps these three values. The SDK provider follows the template.
			{Source: removal, Resets: values{"EnableExecuteCommand": false, "ServiceConnectConfiguration": values{"Enabled": false}}},
			{Source: measuredRemovals, Kept: "DeploymentController HealthCheckGracePeriodSeconds PlatformVersion PropagateTags"},
		},
		NotReadBack: []Unverified{{"DesiredCount", scaled}},
		ComparedWith: []Source{
			recorded("4df2823b", "cloudformation__ecs/cfn_ecs_fargate_service_in_place_update_retained_replacement_then_inactive").
				about("the error for a deleted cluster"),
		},
		StabilizesLate:         everyWrite,
		ServesOldConfiguration: true,
		RunsTasks:              true,
		FailsLate:              serviceFailsLate,
		MayNeverStabilize:      isDeployedByECS,
		Attribute:              ecsServiceAttribute,
		MayReplaceOnChange:     []string{"LaunchType"},
		UpdateSwitchesCode:     true,
	},
	{
		Type:         "AWS::ECS::TaskDefinition",
		SharesID:     true,
		IDAttributes: []string{"TaskDefinitionArn"},
		Access:       Access{Revisions: &Revisions{Name: "Family", ARN: "TaskDefinitionArn", Roles: []string{"TaskRoleArn", "ExecutionRoleArn"}}},
		ComparedWith: []Source{
			recorded("4df2823b", "cloudformation__ecs/deploy_ecs_task_definition_read_back_and_deregistered").about("its status after a delete"),
		},
		// Every new image replaces the task definition, and keeping the old one costs nothing.
		FreeToKeep: true,
	},
}

// serviceFailsLate reports whether a circuit breaker or an alarm can fail the deployment of a service. CloudFormation then fails the stack.
func serviceFailsLate(w Write) bool {
	deployment, _ := w.Properties["DeploymentConfiguration"].(map[string]any)
	return enabled(deployment["DeploymentCircuitBreaker"]) || enabled(deployment["Alarms"])
}

// isDeployedByECS reports whether ECS itself starts the tasks of a service's new version, and not CodeDeploy or another controller.
func isDeployedByECS(w Write) bool {
	controller := textAt(w.Properties, "DeploymentController", "Type")
	return controller != "EXTERNAL" && controller != "CODE_DEPLOY"
}

// enabled reports whether a setting is true. A value that is not known yet counts as true.
func enabled(setting any) bool {
	fields, _ := setting.(map[string]any)
	return isOn(fields["Enable"])
}

// isOn reports whether a value is true, or is not known yet.
func isOn(value any) bool { return value != nil && !strings.EqualFold(fmt.Sprint(value), "false") }
