package ssm

import (
	"context"
	"encoding/json"
	"maps"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"github.com/aws/aws-sdk-go-v2/service/ssm/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// https://docs.aws.amazon.com/systems-manager/latest/APIReference/API_PutParameter.html
// https://docs.aws.amazon.com/systems-manager/latest/userguide/parameter-store-policies.html
var (
	// settings lists the properties that PutParameter sets.
	settings = []string{"AllowedPattern", "DataType", "Description", "Policies", "Tier", "Type", "Value"}
	// settingDefaults has the value to send when a property is removed from the template.
	settingDefaults = map[string]any{"AllowedPattern": "", "DataType": "text", "Description": "", "Policies": "[{}]", "Tier": "Standard"}
)

func parameter() sdk.Kind[*ssm.Client] {
	return sdk.Kind[*ssm.Client]{
		Type: "AWS::SSM::Parameter", Identity: sdk.ByName,
		CreateOnly: []string{"Name"},
		Create:     sdk.CreateNamed((*ssm.Client).PutParameter, "Name", settings...),
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			name := c.Text("Name")
			if _, err := c.Client.GetParameter(ctx, &ssm.GetParameterInput{Name: &name}); err != nil {
				return sdk.Found{}, err
			}
			tags, err := tagsOf(ctx, c, name)
			return sdk.Found{ID: name, Tags: tags}, err
		},
		Facets: []sdk.Facet[*ssm.Client]{
			{Properties: settings, Created: true, Defaults: settingDefaults, Put: putParameter},
			sdk.Tags("Tags",
				func(ctx context.Context, c *call, tags map[string]string) error {
					_, err := c.Client.AddTagsToResource(ctx, &ssm.AddTagsToResourceInput{
						ResourceType: types.ResourceTypeForTaggingParameter, ResourceId: &c.PhysicalID,
						Tags: sdk.TagList(tags, func(k, v *string) types.Tag { return types.Tag{Key: k, Value: v} }),
					})
					return err
				},
				func(ctx context.Context, c *call, keys []string) error {
					_, err := c.Client.RemoveTagsFromResource(ctx, &ssm.RemoveTagsFromResourceInput{
						ResourceType: types.ResourceTypeForTaggingParameter, ResourceId: &c.PhysicalID, TagKeys: keys,
					})
					return err
				}),
		},
		Read:   readParameter,
		Delete: sdk.CallByID((*ssm.Client).DeleteParameter, "Name"),
	}
}

// putParameter creates a new version. It sends all settings, because omitted ones may be reset. It reads the parameter first, because
// PutParameter would recreate a deleted one.
func putParameter(ctx context.Context, c *call) error {
	if _, err := c.Client.GetParameter(ctx, &ssm.GetParameterInput{Name: &c.PhysicalID}); err != nil {
		return err
	}
	if c.Undoing && sdk.Text(c.Previous["Tier"]) == string(types.ParameterTierAdvanced) {
		c.Properties["Tier"] = c.Previous["Tier"] // An advanced parameter can't go back to the standard tier.
		c.Irreversible("Tier")
	}
	in := ssm.PutParameterInput{Name: &c.PhysicalID, Overwrite: aws.Bool(true)}
	if err := sdk.Into(c.Properties, &in, nil, settings...); err != nil {
		return err
	}
	_, err := c.Client.PutParameter(ctx, &in)

	// The parameter may be an advanced one although no template says so, for example through Intelligent-Tiering. It then stays one, unless
	// this deploy asks for another tier.
	// https://github.com/go-to-k/cdk-real-drift/blob/c00ed982/src/revert/plan.ts#L1554
	if sdk.Says(err, "downgrade a parameter from the advanced-parameter tier") && (c.Undoing || !c.Changed("Tier")) {
		in.Tier = types.ParameterTierAdvanced
		_, err = c.Client.PutParameter(ctx, &in)
	}
	return err
}

func tagsOf(ctx context.Context, c *call, name string) (map[string]string, error) {
	out, err := c.Client.ListTagsForResource(ctx, &ssm.ListTagsForResourceInput{ResourceType: types.ResourceTypeForTaggingParameter, ResourceId: &name})
	if err != nil {
		return nil, err
	}
	return sdk.TagMap(out.TagList, func(t types.Tag) (k, v *string) { return t.Key, t.Value }), nil
}

// described lists the properties that only DescribeParameters returns. That call has a low rate limit, so a read makes it only if the
// template or the state has one of these properties. A read that is given no properties at all also makes the call.
var described = []string{"AllowedPattern", "Description", "Policies", "Tier"}

func readParameter(ctx context.Context, c *call) (sdk.Live, error) {
	out, err := c.Client.GetParameter(ctx, &ssm.GetParameterInput{Name: &c.PhysicalID})
	if err != nil {
		return sdk.Live{}, err
	}
	tags, err := tagsOf(ctx, c, c.PhysicalID)
	if err != nil {
		return sdk.Live{}, err
	}
	properties := sdk.From(c.Type, out.Parameter, nil)
	if len(tags) > 0 {
		model := map[string]any{}
		for k, v := range tags {
			model[k] = v
		}
		properties["Tags"] = model
	}
	if c.AsksAny(described...) {
		if err := describe(ctx, c, properties); err != nil {
			return sdk.Live{}, err
		}
	}
	return sdk.Live{
		Properties: properties,
		Attributes: map[string]any{"Arn": aws.ToString(out.Parameter.ARN), "Type": properties["Type"], "Value": aws.ToString(out.Parameter.Value)},
	}, nil
}

func describe(ctx context.Context, c *call, properties map[string]any) error {
	out, err := c.Client.DescribeParameters(ctx, &ssm.DescribeParametersInput{
		ParameterFilters: []types.ParameterStringFilter{{Key: aws.String("Name"), Option: aws.String("Equals"), Values: []string{c.PhysicalID}}},
	})
	if err != nil || len(out.Parameters) == 0 {
		return err
	}
	about := out.Parameters[0]
	maps.Copy(properties, sdk.From(c.Type, about, nil))
	delete(properties, "Policies")
	var policies []json.RawMessage
	for _, p := range about.Policies {
		policies = append(policies, json.RawMessage(aws.ToString(p.PolicyText)))
	}
	if len(policies) > 0 {
		if text, err := json.Marshal(policies); err == nil {
			properties["Policies"] = string(text)
		}
	}
	return nil
}
