package ec2

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// launchTemplate returns the provider for launch templates. Every change creates a new version. The first version remains the default, as
// in CloudFormation.
func launchTemplate() sdk.Kind[*ec2.Client] {
	versioned := []string{"LaunchTemplateData", "VersionDescription"}
	return sdk.Kind[*ec2.Client]{
		Type: "AWS::EC2::LaunchTemplate", Identity: sdk.ByName, CreateOnly: []string{"LaunchTemplateName"},
		Create: func(ctx context.Context, c *call) (string, error) {
			for _, of := range sdk.Texts(sdk.Dig(c.Properties, "TagSpecifications/*/ResourceType")) {
				if of != string(types.ResourceTypeLaunchTemplate) {
					return "", sdk.Invalid("TagSpecifications are the launch template's own: those of what it launches belong into LaunchTemplateData")
				}
			}
			in := ec2.CreateLaunchTemplateInput{LaunchTemplateName: new(c.Text("LaunchTemplateName")), TagSpecifications: tagged(specified(c), types.ResourceTypeLaunchTemplate)}
			out, err := sdk.Submit(ctx, c.Client.CreateLaunchTemplate, &in, c.Given(versioned...), nil)
			if err != nil {
				return "", err
			}
			return *out.LaunchTemplate.LaunchTemplateId, nil
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			t, err := getLaunchTemplate(ctx, c, &ec2.DescribeLaunchTemplatesInput{LaunchTemplateNames: []string{c.Text("LaunchTemplateName")}})
			if err != nil {
				return sdk.Found{}, err
			}
			return sdk.Found{ID: *t.LaunchTemplateId, Tags: sdk.TagMap(t.Tags, pair)}, nil
		},
		Facets: []sdk.Facet[*ec2.Client]{
			{Properties: versioned, Created: true, Put: func(ctx context.Context, c *call) error {
				in := ec2.CreateLaunchTemplateVersionInput{LaunchTemplateId: &c.PhysicalID, ClientToken: new(c.Mark())}
				out, err := sdk.Submit(ctx, c.Client.CreateLaunchTemplateVersion, &in, c.Given(versioned...), nil)
				if err != nil {
					return err
				}
				// Save the number that the read will report as LatestVersionNumber, because EC2 may not show the new version yet.
				c.Note("version", fmt.Sprint(aws.ToInt64(out.LaunchTemplateVersion.VersionNumber)))
				return nil
			}},
			{Properties: []string{"TagSpecifications"}, Created: true, Put: func(ctx context.Context, c *call) error { return tags().Put(ctx, specified(c)) }},
		},
		Read: readLaunchTemplate, Delete: sdk.CallByID((*ec2.Client).DeleteLaunchTemplate, "LaunchTemplateId"),
	}
}

// specified returns a copy of c whose only property is Tags, filled with the tags from the launch template's TagSpecifications. This lets
// the launch template reuse the code that updates the tags of other EC2 resources.
func specified(c *call) *call {
	flat := func(properties map[string]any) map[string]any {
		all := map[string]string{}
		lists, _ := sdk.Dig(properties, "TagSpecifications/*/Tags").([]any)
		for _, list := range lists {
			maps.Copy(all, sdk.TagsOf(list))
		}
		return map[string]any{"Tags": sdk.TagModel(all)}
	}
	with := *c
	with.Properties = flat(c.Properties)
	with.Previous = flat(c.Previous)
	return &with
}

func getLaunchTemplate(ctx context.Context, c *call, in *ec2.DescribeLaunchTemplatesInput) (*types.LaunchTemplate, error) {
	out, err := c.Client.DescribeLaunchTemplates(ctx, in)
	if err != nil {
		return nil, err
	}
	return sdk.Sole(out.LaunchTemplates, "launch template", c.PhysicalID)
}

func readLaunchTemplate(ctx context.Context, c *call) (sdk.Live, error) {
	t, err := getLaunchTemplate(ctx, c, &ec2.DescribeLaunchTemplatesInput{LaunchTemplateIds: []string{c.PhysicalID}})
	if err != nil {
		return sdk.Live{}, err
	}
	latest := cmp.Or(c.Noted("version"), fmt.Sprint(aws.ToInt64(t.LatestVersionNumber)))
	out, err := c.Client.DescribeLaunchTemplateVersions(ctx, &ec2.DescribeLaunchTemplateVersionsInput{LaunchTemplateId: &c.PhysicalID, Versions: []string{latest}})
	if err != nil {
		return sdk.Live{}, err
	}
	more := map[string]any{"Latest": latest}
	own := slices.DeleteFunc(t.Tags, func(t types.Tag) bool { return *t.Key == sdk.MarkKey || strings.HasPrefix(*t.Key, "aws:") })
	if len(own) > 0 {
		more["TagSpecifications"] = []any{map[string]any{"ResourceType": types.ResourceTypeLaunchTemplate, "Tags": model(own)}}
	}
	return sdk.View{Attributes: map[string]string{
		"LaunchTemplateId": "LaunchTemplateId", "DefaultVersionNumber": "DefaultVersionNumber", "LatestVersionNumber": "Latest",
	}}.Of(c.Type, sdk.Dig(sdk.Tree(out), "LaunchTemplateVersions/0"), t, more), nil
}
