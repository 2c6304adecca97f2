package resourcetype

import (
	"fmt"
	"strings"
)

var ecsTypes = []Facts{
	{
		Type: "AWS::ECS::Cluster",
		Name: NameRule{Property: "ClusterName", MaxLen: 255},
		ARN:  ARN{"Arn", "ecs", "cluster/{id}"},
		Removals: []Removal{
			{Source: removal, Resets: values{"ClusterSettings": []any{values{"Name": "containerInsights", "Value": "disabled"}}}},
		},
		ComparedWith: []Source{recordings},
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
		// The model of the API does not have this field.
		Unsent: []string{"ServiceConnectConfiguration.ContainerConfigurations"},
		Removals: []Removal{
			{Source: compared("ecs"), Kept: "DeploymentConfiguration DeploymentConfiguration.DeploymentCircuitBreaker " +
				"DeploymentConfiguration.MinimumHealthyPercent"},
			{Source: unknown, Kept: `DeploymentConfiguration.Alarms DeploymentConfiguration.BakeTimeInMinutes DeploymentConfiguration.MaximumPercent
			DeploymentConfiguration.Strategy`},
			{Source: followed("ecs"), Resets: values{
				"EnableECSManagedTags": false, "EnableExecuteCommand": false, "HealthCheckGracePeriodSeconds": 0, "PlatformVersion": "LATEST",
				"PropagateTags": "NONE", "ServiceConnectConfiguration": values{"Enabled": false},
			}},
			{Source: unknown, Kept: "AvailabilityZoneRebalancing DeploymentController"},
		},
		NotReadBack:            []Unverified{{"DesiredCount", scaled}},
		ComparedWith:           []Source{recordings},
		ServesOldConfiguration: true,
		FailsLate:              serviceFailsLate,
	},
	{
		Type:         "AWS::ECS::TaskDefinition",
		SharesID:     true,
		IDAttributes: []string{"TaskDefinitionArn"},
		// The model of the API does not have this field.
		Unsent:       []string{"ContainerDefinitions.ResourceRequirements.SharingStrategy"},
		ComparedWith: []Source{recordings},
		// Every new image leaves an old task definition behind.
		FreeToKeep: true,
	},
}

// serviceFailsLate reports whether a circuit breaker or an alarm can fail the deployment of a service. CloudFormation then fails the stack.
func serviceFailsLate(w Write) bool {
	deployment, _ := w.Properties["DeploymentConfiguration"].(map[string]any)
	return enabled(deployment["DeploymentCircuitBreaker"]) || enabled(deployment["Alarms"])
}

// enabled treats a value that is not known yet as true.
func enabled(setting any) bool {
	fields, _ := setting.(map[string]any)
	return fields["Enable"] != nil && !strings.EqualFold(fmt.Sprint(fields["Enable"]), "false")
}
