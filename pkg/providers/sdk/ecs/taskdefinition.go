package ecs

import (
	"cmp"
	"context"
	"maps"
	"time"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// taskDefinition manages one revision of a task definition. Changing anything but the tags registers a new revision.
func taskDefinition() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::ECS::TaskDefinition", Identity: sdk.ByMark, Name: "Family", Create: "RegisterTaskDefinition", Get: "DescribeTaskDefinition",
		Unhandled: map[string]string{"TrustedExecutionConfiguration": "newer than the provider"},
		Fixed: `ContainerDefinitions Cpu EnableFaultInjection EphemeralStorage ExecutionRoleArn Family InferenceAccelerators IpcMode Memory NetworkMode
			PidMode PlacementConstraints ProxyConfiguration RequiresCompatibilities RuntimePlatform TaskRoleArn Volumes`,
		ID: "{.taskDefinition/taskDefinitionArn}", Key: mapped.Templates{"taskDefinition": "{id}", "resourceArn": "{id}"},
		KeyOf:      func(string) mapped.Doc { return mapped.Doc{"include": []any{"TAGS"}} },
		Attributes: mapped.Templates{"TaskDefinitionArn": "{id}"}, Tags: tagging,
		Renames: sdk.Renames{"ProxyConfiguration/ProxyConfigurationProperties": "properties"},
		Reading: func(ctx context.Context, c *mapped.Call, response mapped.Doc) error {
			maps.Copy(response, mapped.Object(response, "taskDefinition", "tags"))
			return alive(ctx, c, response)
		},
	}
	k := r.Kind()
	k.Window = 10 * time.Second
	k.Find = func(ctx context.Context, c *mapped.Call) (sdk.Found, error) {
		latest, err := r.Ask(ctx, c, "ListTaskDefinitions", mapped.Doc{"familyPrefix": cmp.Or(c.Text("Family"), mapped.OwnName(c)), "sort": "DESC", "maxResults": 10})
		for _, arn := range sdk.Texts(latest["taskDefinitionArns"]) {
			if found, err := sdk.FoundAt(ctx, c, arn, r.Read); mapped.Absent(err) != nil || found.Tags[sdk.MarkKey] == c.Mark() {
				return found, err
			}
		}
		return sdk.Found{}, err
	}
	k.Delete = func(ctx context.Context, c *mapped.Call) error {
		if _, err := r.Read(ctx, c); err != nil {
			return err
		}
		return r.Do(ctx, c, "DeregisterTaskDefinition", nil)
	}
	return k
}
