package scheduler

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	"github.com/aws/aws-sdk-go-v2/service/scheduler/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// defaultGroup is the group that a schedule belongs to if GroupName is not set.
const defaultGroup = "default"

// scheduleProperties are all set by one UpdateSchedule call.
// https://docs.aws.amazon.com/scheduler/latest/APIReference/API_UpdateSchedule.html
var scheduleProperties = []string{
	"Description", "EndDate", "FlexibleTimeWindow", "GroupName", "KmsKeyArn", "ScheduleExpression", "ScheduleExpressionTimezone", "StartDate", "State", "Target",
}

// maxDescription is how long the description of a schedule may be.
// https://docs.aws.amazon.com/scheduler/latest/APIReference/API_CreateSchedule.html
const maxDescription = 512

// schedule provisions a schedule. The physical ID is the name, which is unique within the group. A schedule has no tags, so the create
// appends the operation's ID to the Description. That lets a retry recognize the schedule as its own. An update removes the ID.
func schedule() sdk.Kind[*scheduler.Client] {
	return sdk.Kind[*scheduler.Client]{
		Type: "AWS::Scheduler::Schedule", Identity: sdk.ByName,
		CreateOnly: []string{"Name"},
		Create: func(ctx context.Context, c *call) (string, error) {
			return c.Text("Name"), createSchedule(ctx, c, c.Text("Name"))
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			name := c.Text("Name")
			out, err := c.Client.GetSchedule(ctx, &scheduler.GetScheduleInput{Name: &name, GroupName: group(c.Properties)})
			if err != nil {
				return sdk.Found{}, err
			}
			return sdk.Found{ID: name, Tags: sdk.MarkOf(aws.ToString(out.Description))}, nil
		},
		Facets: []sdk.Facet[*scheduler.Client]{{
			Properties: scheduleProperties, Created: true,
			// https://docs.aws.amazon.com/scheduler/latest/APIReference/API_CreateSchedule.html
			Defaults: map[string]any{"GroupName": defaultGroup, "ScheduleExpressionTimezone": "UTC", "State": "ENABLED"},
			Put: func(ctx context.Context, c *call) error {
				if *group(c.Previous) != *group(c.Properties) {
					return moveSchedule(ctx, c)
				}
				return updateSchedule(ctx, c)
			},
		}, sdk.Whole("Description", maxDescription, updateSchedule)},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			out, err := c.Client.GetSchedule(ctx, &scheduler.GetScheduleInput{Name: &c.PhysicalID, GroupName: knownGroup(c)})
			if err != nil {
				return sdk.Live{}, err
			}
			return sdk.Live{Properties: scheduleModel(c, out), Attributes: map[string]any{"Arn": aws.ToString(out.Arn)}}, nil
		},
		Delete: func(ctx context.Context, c *call) error {
			_, err := c.Client.DeleteSchedule(ctx, &scheduler.DeleteScheduleInput{Name: &c.PhysicalID, GroupName: knownGroup(c)})
			return err
		},
	}
}

func group(properties map[string]any) *string {
	name := cmp.Or(sdk.Text(properties["GroupName"]), defaultGroup)
	return &name
}

// knownGroup returns the group of an existing schedule. It uses the desired properties if the request has any, and otherwise the previous
// properties.
func knownGroup(c *call) *string {
	if len(c.Properties) > 0 {
		return group(c.Properties)
	}
	return group(c.Previous)
}

func createSchedule(ctx context.Context, c *call, name string) error {
	in := scheduler.CreateScheduleInput{Name: &name, ClientToken: aws.String(c.Mark())}
	if err := sdk.Into(c.Properties, &in, nil, scheduleProperties...); err != nil {
		return err
	}
	in.Description = aws.String(c.Marked(c.Text("Description"), maxDescription))
	_, err := c.Client.CreateSchedule(ctx, &in)
	if taken, ok := errors.AsType[*types.ConflictException](err); ok { // In a create, ConflictException means that the name is taken.
		return &provider.Error{Kind: provider.KindAlreadyExists, Code: taken.ErrorCode(), Message: taken.ErrorMessage(), Err: err}
	}
	return err
}

func updateSchedule(ctx context.Context, c *call) error {
	in := scheduler.UpdateScheduleInput{Name: &c.PhysicalID}
	if err := sdk.Into(c.Properties, &in, nil, scheduleProperties...); err != nil {
		return err
	}
	_, err := c.Client.UpdateSchedule(ctx, &in)
	return err
}

// moveSchedule creates the schedule in its new group and deletes it from the old group, because the API can't move a schedule. The new
// group may already have a schedule with that name. If its Description has this operation's ID, an earlier attempt created it and the move
// continues. Otherwise the move fails.
func moveSchedule(ctx context.Context, c *call) error {
	if text := c.Text("Description"); sdk.Unmarked(c.Marked(text, maxDescription)) != text {
		return &provider.Error{
			Kind: provider.KindImmutable, Code: "NotUpdatable",
			Message: "GroupName can't be changed under a description this long: shorten it by 60 characters, or give the schedule another name",
		}
	}
	err := createSchedule(ctx, c, c.PhysicalID)
	if provider.IsAlreadyExists(err) {
		out, readErr := c.Client.GetSchedule(ctx, &scheduler.GetScheduleInput{Name: &c.PhysicalID, GroupName: group(c.Properties)})
		if readErr != nil {
			return readErr
		}
		if sdk.MarkOf(aws.ToString(out.Description))[sdk.MarkKey] != c.Mark() {
			return err
		}
	} else if err != nil {
		return err
	}
	_, err = c.Client.DeleteSchedule(ctx, &scheduler.DeleteScheduleInput{Name: &c.PhysicalID, GroupName: group(c.Previous)})
	return errorKinds.Unless(err, provider.KindNotFound)
}

func scheduleModel(c *call, out *scheduler.GetScheduleOutput) map[string]any {
	properties := sdk.From(c.Type, out, nil)
	if properties["Description"] = sdk.Unmarked(aws.ToString(out.Description)); properties["Description"] == "" {
		delete(properties, "Description")
	}
	for name, live := range map[string]*time.Time{"StartDate": out.StartDate, "EndDate": out.EndDate} {
		recorded, err := time.Parse(time.RFC3339, sdk.Text(c.Known(name)))
		if err == nil && live != nil && live.Equal(recorded) {
			properties[name] = c.Known(name) // The times are equal, so keep the template's format.
		}
	}
	return properties
}
