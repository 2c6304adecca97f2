package glue

import (
	"context"
	"maps"

	"github.com/slipway-cdk/slipway/pkg/aws/jsonapi"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

const jobSettings = `AllocatedCapacity Command Connections DefaultArguments Description ExecutionClass ExecutionProperty GlueVersion JobMode
	JobRunQueuingEnabled LogUri MaintenanceWindow MaxCapacity MaxRetries NonOverridableArguments NotificationProperty NumberOfWorkers Role
	SecurityConfiguration Timeout WorkerType`

// job returns the provider for Glue jobs. Every update sends all the template's settings, because UpdateJob overwrites the whole
// definition. It never sends values read from the live job, because UpdateJob rejects the MaxCapacity that Glue itself computed for a job
// with a WorkerType.
func job() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::Glue::Job", Fixed: "Name",
		Create: "CreateJob", Get: "GetJob", At: "Job", Delete: "DeleteJob",
		ID: "{Name}", Key: mapped.Templates{"JobName": "{id}", "ResourceArn": "{arn:glue}:job/{id}"},
		Tags: mapped.Tagging{Get: "GetTags", At: "Tags"},
		Sending: func(_ context.Context, c *call, in doc) error {
			if !mapped.Creating(c) {
				settings := maps.Clone(in)
				clear(in)
				in["JobUpdate"] = settings
			}
			return nil
		},
	}
	tags := sdk.Tags("Tags",
		func(ctx context.Context, c *call, tags map[string]string) error {
			return r.Do(ctx, c, "TagResource", doc{"TagsToAdd": jsonapi.Tags(tags)})
		},
		func(ctx context.Context, c *call, keys []string) error {
			return r.Do(ctx, c, "UntagResource", doc{"TagsToRemove": keys})
		})
	k := r.Kind(r.Update("UpdateJob", jobSettings, nil), tags)
	// Check that the name is unused before the create. CreateJob is idempotent, so it would report success even if an identical job with
	// that name belonged to somebody else.
	k.LookFirst = true
	return k
}
