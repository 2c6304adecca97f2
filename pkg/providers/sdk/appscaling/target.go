package appscaling

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/aws/jsonapi"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

type targetCalls struct{ *mapped.Resource }

var targetSettings = []string{"MaxCapacity", "MinCapacity", "RoleARN", "SuspendedState"}

// target returns the provider for scalable targets. It does not tag a target as created by Slipway, because the tagging calls need the
// target's ARN, and getting the ARN takes an extra request.
func target() mapped.Kind {
	r := targetCalls{&mapped.Resource{
		Type: "AWS::ApplicationAutoScaling::ScalableTarget", Fixed: "ResourceId ScalableDimension ServiceNamespace",
		Create: "RegisterScalableTarget", Get: "DescribeScalableTargets", At: "ScalableTargets/0", Delete: "DeregisterScalableTarget",
		ID: "{ResourceId}|{ScalableDimension}|{ServiceNamespace}", Attributes: mapped.Templates{"Id": "{id}"},
		KeyOf: func(id string) mapped.Doc {
			key := targetKey(id)
			key["ResourceIds"] = []any{key["ResourceId"]}
			return key
		},
		Sending: func(_ context.Context, c *mapped.Call, in mapped.Doc) error {
			if in["Tags"] != nil {
				in["Tags"] = jsonapi.Tags(sdk.TagsOf(in["Tags"]))
			}
			return nil
		},
	}}
	r.Reading = r.reading
	k := r.Kind(
		mapped.Facet{Properties: targetSettings, Created: true, Put: r.putSettings},
		mapped.After("ScheduledActions", r.putActions),
		sdk.Tags("Tags",
			func(ctx context.Context, c *mapped.Call, tags map[string]string) error {
				return r.byARN(ctx, c, "TagResource", mapped.Doc{"Tags": jsonapi.Tags(tags)})
			},
			func(ctx context.Context, c *mapped.Call, keys []string) error {
				return r.byARN(ctx, c, "UntagResource", mapped.Doc{"TagKeys": keys})
			}),
	)
	k.LookFirst = true
	find := k.Find
	k.Find = func(ctx context.Context, c *mapped.Call) (sdk.Found, error) {
		found, err := find(ctx, c)
		// The caller compares the scalable target that was found with the template, to tell whether this operation created it. Leave the
		// scheduled actions out of that comparison, because an interrupted create may have added only some of them.
		delete(found.Properties, "ScheduledActions")
		return found, err
	}
	return k
}

// putSettings sends the changed settings, so that a limit that a scheduled action has set stays. If that limit is on the wrong side of
// the changed one, the service would reject the request, so both limits get the template's values.
// https://github.com/aws/aws-emulator-evaluation-suite/blob/4df2823b/behavioral/application-autoscaling/check_min_only_register_above_the_stored_max_rejected.py
func (r targetCalls) putSettings(ctx context.Context, c *mapped.Call) error {
	live, err := r.Describe(ctx, c) // RegisterScalableTarget would recreate a deleted target.
	if err != nil {
		return err
	}

	in := c.Changes(targetSettings...)
	if after := sdk.Filled(in, live); mapped.Int(after, "MinCapacity") > mapped.Int(after, "MaxCapacity") {
		in = sdk.Filled(in, c.Given("MaxCapacity", "MinCapacity"))
	}
	return r.Do(ctx, c, r.Create, in)
}

func (r targetCalls) byARN(ctx context.Context, c *mapped.Call, operation string, in mapped.Doc) error {
	described, err := r.Describe(ctx, c)
	if err != nil {
		return err
	}
	in["ResourceARN"] = described["ScalableTargetARN"]
	return r.Do(ctx, c, operation, in)
}

// putActions deletes and recreates each changed scheduled action, because PutScheduledAction keeps the old values of some omitted fields.
func (r targetCalls) putActions(ctx context.Context, c *mapped.Call) error {
	want := sdk.Texts(c.Properties["ScheduledActions"])
	for _, action := range mapped.List(c.Previous, "ScheduledActions") {
		if slices.Contains(want, sdk.Text(action)) {
			continue
		}
		if err := mapped.Absent(r.Do(ctx, c, "DeleteScheduledAction", mapped.Doc{"ScheduledActionName": mapped.Text(action, "ScheduledActionName")})); err != nil {
			return err
		}
	}
	for _, action := range mapped.List(c.Properties, "ScheduledActions") {
		if err := r.Do(ctx, c, "PutScheduledAction", mapped.Object(action, "")); err != nil {
			return err
		}
	}
	return nil
}

func (r targetCalls) reading(ctx context.Context, c *mapped.Call, described mapped.Doc) (err error) {
	// Don't report RoleARN as a live property. For most scalable targets, the service ignores the given role and uses its own.
	delete(described, "RoleARN")
	if c.Asks("ScheduledActions") {
		actions := *r.Resource
		actions.List = "DescribeScheduledActions"
		actions.Items = "ScheduledActions"
		described["ScheduledActions"], err = actions.Listed(ctx, c)
	}
	if err != nil || !c.Asks("Tags") {
		return err
	}
	out, err := r.Ask(ctx, c, "ListTagsForResource", mapped.Doc{"ResourceARN": described["ScalableTargetARN"]})
	described["Tags"] = sdk.TagModel(sdk.TagsOf(out["Tags"]))
	return err
}
