package evidence

import (
	"cmp"
	"context"
	"encoding/json"
	"path"
	"slices"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/aws/jsonapi"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/report/diagnosis"
)

type task struct {
	TaskARN, TaskDefinitionARN, StoppedReason string
	// CreatedAt is in seconds since 1970.
	CreatedAt  float64
	Containers []container
}

type container struct {
	Name, Reason string
	ExitCode     *int
}

func (c container) failed() bool { return c.Reason != "" || aws.ToInt(c.ExitCode) != 0 }

func callECS(ctx context.Context, cfg aws.Config, operation string, in jsonapi.Doc, out any) error {
	response, err := jsonapi.New(cfg, "ecs").Call(ctx, operation, in)
	if err != nil {
		return err
	}
	body, err := json.Marshal(response)
	if err != nil {
		return err
	}
	return json.Unmarshal(body, out)
}

// stoppedTask returns the stop reason and the logs of a task that an ECS service started during an operation. It uses the earliest stopped
// task, because later tasks may have been stopped by the rollback.
func stoppedTask(ctx context.Context, cfg aws.Config, logs Logs, lead diagnosis.Lead) []diagnosis.Evidence {
	title := "a stopped task of " + lead.Service
	var listed struct{ TaskARNs []any }
	in := jsonapi.Doc{"cluster": lead.Cluster, "serviceName": lead.Service, "desiredStatus": "STOPPED"}
	if err := callECS(ctx, cfg, "ListTasks", in, &listed); err != nil {
		return []diagnosis.Evidence{unavailable(title, "ecs:ListTasks", err)}
	}
	var described struct{ Tasks []task }
	if len(listed.TaskARNs) > 0 {
		if err := callECS(ctx, cfg, "DescribeTasks", jsonapi.Doc{"cluster": lead.Cluster, "tasks": listed.TaskARNs}, &described); err != nil {
			return []diagnosis.Evidence{unavailable(title, "ecs:DescribeTasks", err)}
		}
	}
	during := slices.DeleteFunc(described.Tasks, func(t task) bool {
		created := time.Unix(int64(t.CreatedAt), 0)
		return created.Before(lead.From.Add(-slack)) || created.After(lead.To)
	})
	if len(during) == 0 {
		return []diagnosis.Evidence{{Title: title, Problem: "ECS lists none from that time; it keeps them for about an hour"}}
	}
	first := slices.MinFunc(during, func(a, b task) int { return cmp.Compare(a.CreatedAt, b.CreatedAt) })
	reason := diagnosis.Evidence{Title: "the stopped task " + path.Base(first.TaskARN), Lines: []string{first.StoppedReason}}
	if slices.ContainsFunc(first.Containers, container.failed) {
		first.Containers = slices.DeleteFunc(first.Containers, func(c container) bool { return !c.failed() })
	}
	for _, c := range first.Containers {
		exit := ""
		if c.ExitCode != nil {
			exit = "exit code " + strconv.Itoa(*c.ExitCode)
		}
		reason.Lines = append(reason.Lines, texts.JoinNonEmpty(": ", "container "+c.Name, exit, c.Reason))
	}
	return append([]diagnosis.Evidence{reason}, containerLogs(ctx, cfg, logs, lead, first)...)
}

// containerLogs returns the logs of the task's containers that ran with the awslogs driver. That driver's log stream names have the form
// PREFIX/CONTAINER/TASK.
func containerLogs(ctx context.Context, cfg aws.Config, logs Logs, lead diagnosis.Lead, t task) []diagnosis.Evidence {
	var out struct {
		TaskDefinition struct {
			ContainerDefinitions []struct {
				Name             string
				LogConfiguration struct{ Options map[string]string }
			}
		}
	}
	if err := callECS(ctx, cfg, "DescribeTaskDefinition", jsonapi.Doc{"taskDefinition": t.TaskDefinitionARN}, &out); err != nil {
		return []diagnosis.Evidence{unavailable("the task's log", "ecs:DescribeTaskDefinition", err)}
	}
	var found []diagnosis.Evidence
	for _, definition := range out.TaskDefinition.ContainerDefinitions {
		options := definition.LogConfiguration.Options
		ran := slices.ContainsFunc(t.Containers, func(c container) bool { return c.Name == definition.Name && c.ExitCode != nil })
		if prefix := options["awslogs-stream-prefix"]; ran && prefix != "" {
			there := lead.Stack
			there.Region = cmp.Or(options["awslogs-region"], there.Region)
			stream := prefix + "/" + definition.Name + "/" + path.Base(t.TaskARN)
			found = append(found, endOfStream(ctx, logs(there), options["awslogs-group"], stream, time.Unix(int64(t.CreatedAt), 0), lead.To))
		}
	}
	return found
}
