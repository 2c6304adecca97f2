// Package flink provisions the logging options of Amazon Managed Service for Apache Flink applications. The CDK's construct adds a logging
// option to every application. The applications themselves go through Cloud Control.
package flink

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	analytics "github.com/aws/aws-sdk-go-v2/service/kinesisanalyticsv2"
	"github.com/aws/aws-sdk-go-v2/service/kinesisanalyticsv2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type call = sdk.Call[*analytics.Client]

const option = "CloudWatchLoggingOption"

// Service returns the service's resource types.
func Service() sdk.Set {
	return sdk.NewService("kinesisanalytics", analytics.NewFromConfig, errorKinds, loggingOption())
}

var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindConflict: "ResourceInUseException",
	provider.KindInvalid:  "InvalidArgumentException InvalidApplicationConfigurationException",
})

// loggingOption provisions a logging option, whose physical ID is "application|option". Every write request includes the application
// version that the provider last read.
func loggingOption() sdk.Kind[*analytics.Client] {
	return sdk.Kind[*analytics.Client]{
		Type: "AWS::KinesisAnalyticsV2::ApplicationCloudWatchLoggingOption", Identity: sdk.ByName, LookFirst: true, Unmarkable: true,
		CreateOnly: []string{"ApplicationName"}, Create: create, Read: read, Delete: remove,
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			app, err := application(ctx, c)
			if err != nil {
				return sdk.Found{}, err
			}
			return sdk.Found{ID: idOf(c, app.CloudWatchLoggingOptionDescriptions), Properties: c.Properties}, nil
		},
		Stable: func(ctx context.Context, c *call) (sdk.Level, error) {
			app, err := application(ctx, c)
			if err != nil || busy(app) {
				return sdk.Usable, err
			}
			// Check that the update has taken effect. The service rolls an update back if the application then fails to start.
			if _, live, err := lookUp(c, app); err != nil || c.Noted(option) != "" && live != stream(c) {
				return sdk.NotYet, cmp.Or(err, sdk.Broken("the application has rolled back the change of its log stream"))
			}
			return sdk.Settled, nil
		},
		Facets: []sdk.Facet[*analytics.Client]{{Properties: []string{option}, Created: true, Put: put}},
		Gone: func(ctx context.Context, c *call) (bool, error) {
			app, err := application(ctx, c)
			if err == nil && !busy(app) {
				_, _, err = lookUp(c, app)
			}
			return false, err
		},
	}
}

func stream(c *call) string { return sdk.Text(sdk.Dig(c.Properties, option+"/LogStreamARN")) }

func applicationName(c *call) *string {
	name, _, _ := strings.Cut(c.PhysicalID, "|")
	return new(cmp.Or(sdk.Text(c.Known("ApplicationName")), name))
}

func application(ctx context.Context, c *call) (*types.ApplicationDetail, error) {
	out, err := c.Client.DescribeApplication(ctx, &analytics.DescribeApplicationInput{ApplicationName: applicationName(c)})
	if err != nil || out.ApplicationDetail == nil {
		return nil, cmp.Or(err, sdk.NotFound("application", *applicationName(c)))
	}
	return out.ApplicationDetail, nil
}

func busy(app *types.ApplicationDetail) bool {
	return !slices.Contains([]types.ApplicationStatus{types.ApplicationStatusReady, types.ApplicationStatusRunning, types.ApplicationStatusRolledBack}, app.ApplicationStatus)
}

// idOf searches an application's logging options for the one that writes to the template's log stream. It returns that option's physical
// ID, or "" if there is none.
func idOf(c *call, options []types.CloudWatchLoggingOptionDescription) string {
	for _, o := range options {
		if aws.ToString(o.LogStreamARN) == stream(c) {
			return *applicationName(c) + "|" + aws.ToString(o.CloudWatchLoggingOptionId)
		}
	}
	return ""
}

// lookUp returns the ID that the service assigned to the logging option, and the option's log stream.
func lookUp(c *call, app *types.ApplicationDetail) (id, logStream string, err error) {
	_, id, _ = strings.Cut(c.PhysicalID, "|")
	for _, o := range app.CloudWatchLoggingOptionDescriptions {
		if aws.ToString(o.CloudWatchLoggingOptionId) == id {
			return id, aws.ToString(o.LogStreamARN), nil
		}
	}
	return "", "", sdk.NotFound("logging option", c.PhysicalID)
}

func create(ctx context.Context, c *call) (string, error) {
	app, err := application(ctx, c)
	if err != nil || busy(app) {
		return "", cmp.Or(err, sdk.ErrWait)
	}
	// If the response to an earlier request was lost (c.Doubt), that request may have added the option by now. Don't add it twice.
	if id := idOf(c, app.CloudWatchLoggingOptionDescriptions); id != "" && c.Doubt {
		return id, nil
	}
	out, err := c.Client.AddApplicationCloudWatchLoggingOption(ctx, &analytics.AddApplicationCloudWatchLoggingOptionInput{
		ApplicationName: applicationName(c), CurrentApplicationVersionId: app.ApplicationVersionId,
		CloudWatchLoggingOption: &types.CloudWatchLoggingOption{LogStreamARN: new(stream(c))},
	})
	if err != nil {
		return "", err
	}
	if id := idOf(c, out.CloudWatchLoggingOptionDescriptions); id != "" {
		return id, nil
	}
	return "", &provider.Error{Kind: provider.KindUnavailable, Code: "NoAnswer", Message: "the response does not have the new logging option"}
}

func put(ctx context.Context, c *call) error {
	app, err := application(ctx, c)
	if err != nil || busy(app) {
		return cmp.Or(err, sdk.ErrWait)
	}
	id, live, err := lookUp(c, app)
	if err != nil || live == stream(c) {
		return err
	}
	c.Note(option, "updated")
	return sdk.Err(c.Client.UpdateApplication(ctx, &analytics.UpdateApplicationInput{
		ApplicationName: applicationName(c), CurrentApplicationVersionId: app.ApplicationVersionId,
		CloudWatchLoggingOptionUpdates: []types.CloudWatchLoggingOptionUpdate{{CloudWatchLoggingOptionId: &id, LogStreamARNUpdate: new(stream(c))}},
	}))
}

func remove(ctx context.Context, c *call) error {
	app, err := application(ctx, c)
	if err != nil || busy(app) {
		return cmp.Or(err, sdk.ErrWait)
	}
	id, _, err := lookUp(c, app)
	if err != nil {
		return err
	}
	return sdk.Err(c.Client.DeleteApplicationCloudWatchLoggingOption(ctx, &analytics.DeleteApplicationCloudWatchLoggingOptionInput{
		ApplicationName: applicationName(c), CurrentApplicationVersionId: app.ApplicationVersionId, CloudWatchLoggingOptionId: &id,
	}))
}

func read(ctx context.Context, c *call) (sdk.Live, error) {
	app, err := application(ctx, c)
	if err != nil {
		return sdk.Live{}, err
	}
	_, live, err := lookUp(c, app)
	return sdk.Live{
		Properties: map[string]any{"ApplicationName": *applicationName(c), option: map[string]any{"LogStreamARN": live}},
		Attributes: map[string]any{"Id": c.PhysicalID},
	}, err
}
