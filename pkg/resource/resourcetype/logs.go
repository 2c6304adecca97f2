package resourcetype

import (
	"cmp"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// Log is a log group that a resource writes to, or that the resource declares.
type Log struct {
	Group string
	// Region is empty if the log group is in the stack's region.
	Region string
	// Declared is true if the resource stands for the log group itself, and writes nothing to it.
	Declared bool
	// Traffic is true for a flow log or a trail, whose events are many and come from no code of the app.
	Traffic bool
	// Container is the name of the container that writes the log, if the resource is a task definition.
	Container string
	// Writer is what LogWriter returns for the resource's log streams, or "" if their names don't identify the resource.
	Writer string
}

// Logs returns the logs of a deployed resource. The properties are those in the state.
func Logs(typeName, physicalID string, properties map[string]any) (logs []Log) {
	if group, _ := ImplicitLogGroup(typeName, physicalID, properties); group != "" {
		return []Log{{Group: group, Writer: "function:" + physicalID}}
	}
	switch typeName {
	case LogGroup:
		return []Log{{Group: physicalID, Declared: true}}
	case "Custom::LogRetention":
		return []Log{{Group: textAt(properties, "LogGroupName"), Region: textAt(properties, "LogGroupRegion"), Declared: true}}
	case "AWS::EC2::FlowLog", "AWS::CloudTrail::Trail":
		group := cmp.Or(textAt(properties, "LogGroupName"), logGroupOf(textAt(properties, "LogDestination")), logGroupOf(textAt(properties, "CloudWatchLogsLogGroupArn")))
		if group != "" {
			return []Log{{Group: group, Traffic: true}}
		}
	case "AWS::ECS::TaskDefinition":
		for _, container := range listAt(properties, "ContainerDefinitions") {
			if textAt(container, "LogConfiguration", "LogDriver") != "awslogs" {
				continue
			}
			options, _ := jsonvalue.Field(container, "LogConfiguration", "Options")
			l := Log{Group: textAt(options, "awslogs-group"), Region: textAt(options, "awslogs-region"), Container: textAt(container, "Name")}
			if prefix := textAt(options, "awslogs-stream-prefix"); prefix != "" {
				l.Writer = "container:" + prefix + "/" + l.Container
			}
			logs = append(logs, l)
		}
	case "AWS::StepFunctions::StateMachine":
		name := physicalID[strings.LastIndexByte(physicalID, ':')+1:]
		for _, destination := range listAt(properties, "LoggingConfiguration", "Destinations") {
			if group := logGroupOf(textAt(destination, "CloudWatchLogsLogGroup", "LogGroupArn")); group != "" {
				logs = append(logs, Log{Group: group, Writer: "states:" + name})
			}
		}
	}
	return logs
}

// logGroupOf returns the name in the ARN of a log group, and "" for any other text.
func logGroupOf(arn string) string {
	_, group, _ := strings.Cut(arn, ":log-group:")
	return strings.TrimSuffix(group, ":*")
}

// LogsOf returns the physical ID of the resource that has this resource's logs, or "". The logs of an ECS service are those of its task
// definition.
func LogsOf(typeName string, properties map[string]any) string {
	if !Of(typeName).RunsTasks {
		return ""
	}
	return textAt(properties, "TaskDefinition")
}

var (
	// In a custom log group, a function's streams are named DATE/FUNCTION[VERSION]ID
	// (https://docs.aws.amazon.com/lambda/latest/dg/monitoring-cloudwatchlogs-loggroups.html).
	functionStream = lazy.Regexp(`^\d{4}/\d\d/\d\d/([\w-]+)\[`)
	// A state machine's streams are named states/NAME/DATE/ID.
	stateMachineStream = lazy.Regexp(`^states/([^/]+)/\d{4}-\d\d-\d\d`)
	// The awslogs driver names a container's streams PREFIX/CONTAINER/TASK.
	containerStream = lazy.Regexp(`^(.+/[\w-]+)/[0-9a-f]{32}$`)
)

// LogWriter identifies the resource that has written a log stream, so that resources can share a log group. It returns "" if the stream's
// name does not say.
func LogWriter(stream string) string {
	if m := functionStream().FindStringSubmatch(stream); m != nil {
		return "function:" + m[1]
	}
	if m := stateMachineStream().FindStringSubmatch(stream); m != nil {
		return "states:" + m[1]
	}
	if m := containerStream().FindStringSubmatch(stream); m != nil {
		return "container:" + m[1]
	}
	return ""
}

func textAt(v any, path ...string) string {
	found, _ := jsonvalue.Field(v, path...)
	text, _ := found.(string)
	return text
}

func listAt(v any, path ...string) []any {
	found, _ := jsonvalue.Field(v, path...)
	list, _ := found.([]any)
	return list
}
