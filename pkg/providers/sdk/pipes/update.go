package pipes

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
)

// sending adds the required fields to the input of CreatePipe or UpdatePipe. For an update, the input initially has only the changed
// properties.
// https://docs.aws.amazon.com/eventbridge/latest/pipes-reference/API_UpdatePipe.html
func sending(_ context.Context, c *call, in doc) error {
	if logs, ok := in["LogConfiguration"].(doc); ok {
		mapped.Default(logs, "Level", "OFF") // The API requires Level, although the schema does not.
	}
	if mapped.Creating(c) {
		return nil
	}
	in["RoleArn"] = c.Properties["RoleArn"] // Every update requires the role.
	delete(in, "SourceParameters")
	if given := parameters(c, "Source"); c.Changed("SourceParameters") && len(given) > 0 {
		in["SourceParameters"] = given
	}
	// Send the ARN of the enrichment or target together with its parameters, because the valid parameters depend on the kind of resource.
	for _, stage := range []string{"Enrichment", "Target"} {
		if !c.Changed(stage) && !c.Changed(stage+"Parameters") {
			continue
		}
		in[stage] = c.Properties[stage]
		if given := parameters(c, stage); len(given) > 0 {
			in[stage+"Parameters"] = given
		}
	}
	return nil
}

// parameters returns the parameters that an update sends for a stage: Source, Enrichment or Target. UpdatePipe leaves omitted fields
// unchanged, so each removed field is sent with an empty value. Create-only fields are dropped, because UpdatePipe does not accept them.
func parameters(c *call, stage string) doc {
	property := stage + "Parameters"
	fields := mapped.Object(c.Properties, property)
	for name := range mapped.Object(c.Previous, property) {
		switch {
		case name == "InputTemplate":
			mapped.Default(fields, name, "")
		case name == "SqsQueueParameters" && stage == "Source" && !c.Undoing:
			// CloudFormation keeps the settings for a queue. An empty object would clear the window, which a large batch needs.
		case resourceKind(mapped.Text(c.Previous, stage)) == resourceKind(c.Text(stage)):
			// Clear the removed field by sending an empty object. The service accepts the field only if the pipe's source, enrichment or
			// target is still the same kind of resource as before.
			mapped.Default(fields, name, doc{})
		}
	}
	for name, value := range fields {
		object, ok := value.(doc)
		if !ok {
			continue
		}
		object = maps.Clone(object)
		maps.DeleteFunc(object, func(field string, _ any) bool {
			return slices.Contains(c.Schema().CreateOnly, property+"/"+name+"/"+field)
		})
		if name == "FilterCriteria" {
			mapped.Default(object, "Filters", []any{})
		}
		fields[name] = object
	}
	return fields
}

// resourceKind returns the service of an ARN, or for EventBridge the resource type: an event bus or an API destination.
func resourceKind(resource string) string {
	parsed, err := arn.Parse(resource)
	if err != nil || parsed.Service != "events" {
		return parsed.Service
	}
	resourceType, _, _ := strings.Cut(parsed.Resource, "/")
	return resourceType
}
