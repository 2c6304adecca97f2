package ecs

import (
	"cmp"
	"context"
	"maps"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

var serviceSettings = strings.Fields(`AvailabilityZoneRebalancing CapacityProviderStrategy DeploymentConfiguration DeploymentController DesiredCount
	EnableECSManagedTags EnableExecuteCommand HealthCheckGracePeriodSeconds LoadBalancers Monitoring NetworkConfiguration PlacementConstraints
	PlacementStrategies PlatformVersion PropagateTags ServiceConnectConfiguration ServiceRegistries TaskDefinition VolumeConfigurations VpcLatticeConfigurations`)

// serviceDefaults has the values to send for properties that are removed from the template. DesiredCount has no default. If it is removed,
// the service keeps its task count, which auto scaling may manage.
// https://docs.aws.amazon.com/AmazonECS/latest/APIReference/API_UpdateService.html
var serviceDefaults = mapped.Doc{
	"CapacityProviderStrategy": []any{}, "DeploymentConfiguration": mapped.Doc{}, "DeploymentController": mapped.Doc{"Type": "ECS"},
	"EnableECSManagedTags": false, "EnableExecuteCommand": false, "HealthCheckGracePeriodSeconds": 0, "LoadBalancers": []any{},
	"Monitoring":           mapped.Doc{"MetricConfigurations": []any{}},
	"PlacementConstraints": []any{}, "PlacementStrategies": []any{}, "PlatformVersion": "LATEST", "PropagateTags": "NONE",
	"ServiceConnectConfiguration": mapped.Doc{"Enabled": false}, "ServiceRegistries": []any{}, "VolumeConfigurations": []any{}, "VpcLatticeConfigurations": []any{},
}

type serviceCalls struct{ *mapped.Resource }

// service returns the provider for ECS services. By default an operation finishes as soon as ECS accepts the request, because waiting on a
// crashing container would block the stack for hours. It waits for the ECS deployment only in the mode provider.WaitFull (--full-wait).
// Slipway also selects that mode itself when the rest of the deploy depends on the result.
func service() mapped.Kind {
	r := serviceCalls{&mapped.Resource{
		Type: "AWS::ECS::Service", Fixed: "Cluster Role SchedulingStrategy ServiceName", Create: "CreateService", Get: "DescribeServices", At: "services/0",
		ID: "{.service/serviceArn}", Key: mapped.Templates{"cluster": "{Cluster}"}, KeyOf: serviceKey,
		Attributes: mapped.Templates{"Name": "{.serviceName}", "ServiceArn": "{.serviceArn}"}, Tags: tagging,
		Renames:   sdk.Renames{"PlacementStrategies": "placementStrategy"},
		Unhandled: mapped.Unhandled("GatewayConnectors", "newer than the provider"),
		Sending: func(_ context.Context, c *mapped.Call, in mapped.Doc) error {
			delete(in, "ForceNewDeployment")
			in["clientToken"] = *c.AttemptToken()
			if c.Text("SchedulingStrategy") != "DAEMON" {
				mapped.Default(in, "DesiredCount", 1)
			}
			return nil
		},
		Reading: func(ctx context.Context, c *mapped.Call, described mapped.Doc) error {
			described["vpcLatticeConfigurations"] = primary(described)["vpcLatticeConfigurations"]
			described["cluster"] = c.Known("Cluster")
			if !c.Asks("DesiredCount") {
				// The template does not set DesiredCount. Omit it, so that a change made by auto scaling is not reported as drift.
				delete(described, "desiredCount")
			}
			return alive(ctx, c, described)
		},
	}}
	k := r.Kind(mapped.Facet{Properties: append([]string{"ForceNewDeployment", "LaunchType"}, serviceSettings...), Created: true, Defaults: serviceDefaults, Put: r.put})
	k.LookFirst = true
	k.Deadline = 3 * time.Hour
	k.Find = r.find
	k.Stable = r.level
	k.Gone = sdk.UntilNotFound(r.Read)
	k.Delete = func(ctx context.Context, c *mapped.Call) error {
		// ECS returns a "not active" error if the service is already being deleted, which counts as success here. The service may still be
		// draining its tasks, and k.Gone waits for that to end.
		return mapped.Absent(r.Do(ctx, c, "DeleteService", mapped.Doc{"force": true}))
	}
	return k
}

// serviceKey parses a service's ARN, which may include the cluster. It also accepts Cloud Control's "ARN|cluster" from an import.
func serviceKey(id string) mapped.Doc {
	arn, _, _ := strings.Cut(id, "|")
	key := mapped.Doc{"service": path.Base(arn), "services": []any{path.Base(arn)}, "resourceArn": arn, "include": []any{"TAGS"}}
	if parts := strings.Split(arn, "/"); len(parts) == 3 {
		key["cluster"] = parts[1]
	}
	return key
}

func (r serviceCalls) find(ctx context.Context, c *mapped.Call) (sdk.Found, error) {
	named := *c
	named.PhysicalID = c.Text("ServiceName")
	described, err := r.Describe(ctx, &named)
	if err != nil || mapped.Text(described, "status") != "ACTIVE" {
		return sdk.Found{}, err
	}
	tags, err := r.TagsOf(ctx, c, described)
	return sdk.Found{ID: mapped.Text(described, "serviceArn"), Tags: tags}, err
}

// put sends only the changed properties, all in one call. ECS therefore starts a single deployment, and keeps the task count that auto
// scaling has set.
func (r serviceCalls) put(ctx context.Context, c *mapped.Call) error {
	moves := c.Changed("CapacityProviderStrategy")
	if c.Changed("LaunchType") && !moves {
		described, err := r.Describe(ctx, c)
		if err != nil {
			return err
		}
		if c.Has("LaunchType") && c.Text("LaunchType") != mapped.Text(described, "launchType") {
			return sdk.HandOver("UpdateService can't change LaunchType")
		}
	}
	in := c.Changes(serviceSettings...)
	if in["DeploymentConfiguration"] != nil {
		in["DeploymentConfiguration"] = deploymentConfiguration(c)
	}
	if moves || c.Changed("ForceNewDeployment") && mapped.True(c.Properties, "ForceNewDeployment/EnableForceNewDeployment") {
		in["forceNewDeployment"] = true
	}
	out, err := r.Ask(ctx, c, "UpdateService", r.Renames.Apply(in))
	c.Note("deployment", mapped.Text(primary(out["service"]), "id"))
	return err
}

// deploymentConfiguration returns the configuration to send. A field that is removed from the template keeps its current value, in ECS and
// in CloudFormation (see resourcetype.Facts). This function makes three exceptions. It clears Alarms and LifecycleHooks if they are removed,
// and it resets the removed options of the circuit breaker. In a rollback, it resets every field that the failed update added.
func deploymentConfiguration(c *mapped.Call) mapped.Doc {
	off := mapped.Doc{
		"Alarms": mapped.Doc{"AlarmNames": []any{}, "Enable": false, "Rollback": false}, "DeploymentCircuitBreaker": mapped.Doc{"Enable": false, "Rollback": false},
		"BakeTimeInMinutes": 0, "LifecycleHooks": []any{}, "MaximumPercent": 200, "MinimumHealthyPercent": 100, "Strategy": "ROLLING",
	}
	if c.Text("SchedulingStrategy") == "DAEMON" {
		off["MaximumPercent"] = 100
		off["MinimumHealthyPercent"] = 0
	}
	maps.DeleteFunc(off, func(name string, _ any) bool {
		return sdk.Dig(c.Previous, "DeploymentConfiguration/"+name) == nil || !c.Undoing && name != "Alarms" && name != "LifecycleHooks"
	})
	return sdk.Rewrite(sdk.Filled(c.Properties["DeploymentConfiguration"], off), "DeploymentCircuitBreaker", func(breaker any) any {
		return sdk.Filled(breaker, breakerResets(c))
	})
}

// breakerResets returns the reset values of the circuit breaker's options that the previous template had. UpdateService keeps an option
// that it is not sent.
func breakerResets(c *mapped.Call) mapped.Doc {
	resets := mapped.Doc{}
	for name := range mapped.Object(c.Previous, "DeploymentConfiguration/DeploymentCircuitBreaker") {
		if value := resourcetype.Of(c.Type).Reset("DeploymentConfiguration.DeploymentCircuitBreaker." + name); value != nil {
			resets[name] = value
		}
	}
	return resets
}

func deploymentWith(service any, field, value string) mapped.Doc {
	for _, d := range mapped.List(service, "deployments") {
		if mapped.Text(d, field) == value {
			return mapped.Object(d, "")
		}
	}
	return nil
}

func primary(service any) mapped.Doc { return deploymentWith(service, "status", "PRIMARY") }

// repeatedFailures is the number of failed tasks that can't be put down to chance. It is the lowest threshold of ECS's circuit breaker.
const repeatedFailures = 3

// tasksFail reports whether the tasks of an ECS deployment fail. A task that crashes may count as running for a moment.
func tasksFail(deployment mapped.Doc) bool {
	failed := mapped.Int(deployment, "failedTasks")
	running := mapped.Int(deployment, "runningCount")
	if running == 0 {
		return failed > 0
	}
	return failed >= repeatedFailures && running < mapped.Int(deployment, "desiredCount")
}

// patience is how long a deploy waits for an ECS deployment whose tasks keep failing, and that makes no progress. Without a circuit breaker,
// ECS would start new tasks forever.
const patience = 10 * time.Minute

// isStuck reports whether an ECS deployment has failed repeatedly, and has not reached a higher number of running tasks for too long.
func isStuck(c *mapped.Call, deployment mapped.Doc) bool {
	most, _ := strconv.Atoi(c.Noted("mostRunning"))
	if running := mapped.Int(deployment, "runningCount"); running > most {
		c.Note("mostRunning", strconv.Itoa(running))
		c.Note("progress", "")
	}

	stalled := c.Since("progress") >= patience
	return stalled && mapped.Int(deployment, "failedTasks") >= repeatedFailures && tasksFail(deployment)
}

// level reports how far the ECS deployment that this operation started has stabilized. Checking the service is not enough, because the
// service also reaches a steady state after the circuit breaker rolls a deployment back.
func (r serviceCalls) level(ctx context.Context, c *mapped.Call) (sdk.Level, error) {
	if c.Wait != provider.WaitFull {
		return sdk.Ready, nil
	}
	described, err := r.Describe(ctx, c)
	if err = cmp.Or(err, alive(ctx, c, described)); err != nil || primary(described) == nil { // there is no primary deployment if the service uses a deployment controller other than ECS
		return sdk.Settled, err
	}
	c.Note("deployment", cmp.Or(c.Noted("deployment"), mapped.Text(primary(described), "id")))
	own := deploymentWith(described, "id", c.Noted("deployment"))
	state := mapped.Text(own, "rolloutState")
	if state == "FAILED" || (state == "IN_PROGRESS" && tasksFail(own)) {
		c.Failing()
	}

	switch {
	case state == "FAILED", own == nil && c.Since("unlisted") > time.Minute:
		return sdk.NotYet, sdk.Broken("the deployment of the service has failed, or another has taken its place", new(mapped.Text(own, "rolloutStateReason")))
	case own != nil && !c.Undoing && isStuck(c, own):
		return sdk.NotYet, sdk.Broken("the tasks of the service keep failing, and its deployment has made no progress for ten minutes", new(tasksOf(own)))
	case state == "COMPLETED", own != nil && state == "" && len(mapped.List(described, "deployments")) == 1:
		if mapped.Int(own, "runningCount") >= mapped.Int(own, "desiredCount") {
			return sdk.Settled, nil
		}
	}
	c.Waiting(tasksOf(own))
	return sdk.Ready, nil
}
