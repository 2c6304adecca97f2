package cloudwatch

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// dashboard returns the provider for dashboards. It checks that the name is unused before a create, because PutDashboard overwrites an
// existing dashboard. After a lost response, it recognizes the dashboard by its body.
func dashboard() sdk.Kind[*cloudwatch.Client] {
	return sdk.Kind[*cloudwatch.Client]{
		Type: "AWS::CloudWatch::Dashboard", Identity: sdk.ByName, LookFirst: true,
		CreateOnly: []string{"DashboardName"},
		Create: func(ctx context.Context, c *call) (string, error) {
			name := c.Text("DashboardName")
			in := cloudwatch.PutDashboardInput{DashboardName: &name}
			if own := sdk.TagsOf(c.Properties["Tags"]); len(own) > 0 {
				in.Tags = sdk.TagList(own, tag)
			}
			return name, putDashboard(ctx, c, &in)
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			out, err := getDashboard(ctx, c, c.Text("DashboardName"))
			if err != nil {
				return sdk.Found{}, err
			}
			return sdk.Found{ID: c.Text("DashboardName"), Properties: map[string]any{"DashboardBody": aws.ToString(out.DashboardBody)}}, nil
		},
		Facets: []sdk.Facet[*cloudwatch.Client]{
			{
				Properties: []string{"DashboardBody"}, Created: true,
				Put: func(ctx context.Context, c *call) error {
					if _, err := getDashboard(ctx, c, c.PhysicalID); err != nil {
						return err
					}
					return putDashboard(ctx, c, &cloudwatch.PutDashboardInput{DashboardName: &c.PhysicalID})
				},
			},
			tags("dashboard/"),
		},
		Read: readDashboard,
		Delete: func(ctx context.Context, c *call) error {
			_, err := c.Client.DeleteDashboards(ctx, &cloudwatch.DeleteDashboardsInput{DashboardNames: []string{c.PhysicalID}})
			return err
		},
	}
}

func putDashboard(ctx context.Context, c *call, in *cloudwatch.PutDashboardInput) error {
	body, err := sdk.Document(c.Properties["DashboardBody"])
	if err != nil {
		return err
	}
	in.DashboardBody = &body
	_, err = c.Client.PutDashboard(ctx, in)
	return err
}

func getDashboard(ctx context.Context, c *call, name string) (*cloudwatch.GetDashboardOutput, error) {
	return c.Client.GetDashboard(ctx, &cloudwatch.GetDashboardInput{DashboardName: &name})
}

// readDashboard reads a dashboard. The tags take an extra API call, so it reads them only if they are needed (see sdk.Call.Asks).
func readDashboard(ctx context.Context, c *call) (sdk.Live, error) {
	out, err := getDashboard(ctx, c, c.PhysicalID)
	if err != nil {
		return sdk.Live{}, err
	}
	properties := map[string]any{"DashboardName": c.PhysicalID, "DashboardBody": aws.ToString(out.DashboardBody)}
	if c.Asks("Tags") {
		tags, err := tagsOf(ctx, c, arn(c, "dashboard/"))
		if err != nil {
			return sdk.Live{}, err
		}
		properties["Tags"] = sdk.TagModel(tags)
	}
	return sdk.Live{Properties: properties}, nil
}
