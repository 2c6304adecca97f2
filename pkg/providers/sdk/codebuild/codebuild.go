// Package codebuild provisions the projects of AWS CodeBuild through its own API.
package codebuild

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type (
	call = mapped.Call
	doc  = mapped.Doc
)

// Service returns the providers for the CodeBuild resource types.
func Service() sdk.Set {
	return mapped.Service("codebuild", []mapped.Refusal{
		// This error means that the project's service role was denied access, and not the caller. A new role may still be propagating in
		// IAM.
		{Code: "InvalidInputException", Saying: "not authorized to perform", Is: provider.KindPropagation},
		{Code: "InvalidInputException", Is: provider.KindInvalid},
	}, project())
}

type projects struct{ *mapped.Resource }

func project() mapped.Kind {
	r := projects{&mapped.Resource{
		Type: "AWS::CodeBuild::Project", Name: "Name", Fixed: "Name", Tags: mapped.Tagging{At: "tags"},
		Create: "CreateProject", Get: "BatchGetProjects", At: "projects/0", Delete: "DeleteProject",
		ID:         "{Name}",
		Key:        mapped.Templates{"name": "{id}", "projectName": "{id}", "projectArn": "{arn:codebuild}:project/{id}", "projectVisibility": "PRIVATE"},
		KeyOf:      func(id string) doc { return doc{"names": []any{id}} },
		Attributes: mapped.Templates{"Arn": "{.arn}", "Id": "{id}"},
		Renames:    sdk.Renames{"Visibility": "projectVisibility"},
		Sending: func(_ context.Context, c *call, in doc) error {
			// CodeBuild rejects a report mode unless the source reports statuses, so CloudFormation leaves it out.
			if in["BuildBatchConfig"] != nil && !mapped.True(c.Properties, "Source/ReportBuildStatus") {
				in["BuildBatchConfig"] = mapped.Object(in, "BuildBatchConfig", "BatchReportMode")
			}
			return nil
		},
		Reading: func(_ context.Context, _ *call, p doc) error {
			mapped.Default(p, "BadgeEnabled", mapped.True(p, "badge/badgeEnabled"))
			if hook := mapped.Object(p, "webhook"); len(hook) > 0 {
				hook["Webhook"] = true
				p["Triggers"] = hook
			}
			return nil
		},
	}}
	return r.Kind(
		r.Patch("UpdateProject", "Artifacts AutoRetryLimit BadgeEnabled BuildBatchConfig Cache ConcurrentBuildLimit Description EncryptionKey Environment "+
			"FileSystemLocations LogsConfig QueuedTimeoutInMinutes SecondaryArtifacts SecondarySourceVersions SecondarySources ServiceRole Source "+
			"SourceVersion TimeoutInMinutes VpcConfig",
			// These values are sent for the properties that are removed from the template.
			// https://docs.aws.amazon.com/codebuild/latest/APIReference/API_UpdateProject.html
			doc{
				"AutoRetryLimit": 0, "BadgeEnabled": false, "BuildBatchConfig": doc{}, "Cache": doc{"Type": "NO_CACHE"}, "ConcurrentBuildLimit": -1,
				"Description": "", "EncryptionKey": "alias/aws/s3", "FileSystemLocations": []any{}, "QueuedTimeoutInMinutes": 480, "TimeoutInMinutes": 60,
				"LogsConfig":         doc{"CloudWatchLogs": doc{"Status": "ENABLED"}, "S3Logs": doc{"Status": "DISABLED"}},
				"SecondaryArtifacts": []any{}, "SecondarySourceVersions": []any{}, "SecondarySources": []any{}, "SourceVersion": "", "VpcConfig": doc{},
			}),
		mapped.After("Triggers Source", r.putWebhook),
		mapped.After("Visibility ResourceAccessRole", r.Step("UpdateProjectVisibility", "Visibility ResourceAccessRole")),
		mapped.Facet{Properties: []string{"Tags"}, Created: true, Put: r.putTags},
	)
}

// putWebhook recreates the webhook if its repository or scope changes, because UpdateWebhook can't change those.
func (r projects) putWebhook(ctx context.Context, c *call) error {
	was := mapped.True(c.Previous, "Triggers/Webhook")
	is := mapped.True(c.Properties, "Triggers/Webhook")
	moved := slices.ContainsFunc([]string{"Source/Location", "Triggers/ScopeConfiguration"}, func(path string) bool {
		return mapped.Text(c.Previous, path) != mapped.Text(c.Properties, path)
	})
	if was && (!is || moved) {
		if err := mapped.Absent(r.Do(ctx, c, "DeleteWebhook", nil)); err != nil {
			return err
		}
	}
	if !is || !moved && !c.Changed("Triggers") {
		return nil
	}
	in := mapped.Object(c.Properties, "Triggers", "Webhook")
	if scope := in["ScopeConfiguration"]; scope != nil {
		// The API requires the field that CloudFormation fills in (aws/aws-cdk#31740).
		in["ScopeConfiguration"] = sdk.Filled(scope, map[string]any{"Scope": "GITHUB_ORGANIZATION"})
	}
	if err := r.Do(ctx, c, "CreateWebhook", in); err == nil || mapped.Unless(err, provider.KindAlreadyExists) != nil {
		return err
	}
	mapped.Default(in, "FilterGroups", []any{})
	mapped.Default(in, "BuildType", "BUILD")
	return r.Do(ctx, c, "UpdateWebhook", mapped.Object(in, "", "ScopeConfiguration"))
}

// putTags includes the tags that others have added, because UpdateProject replaces all tags.
func (r projects) putTags(ctx context.Context, c *call) error {
	live, err := r.Describe(ctx, c)
	if err != nil {
		return err
	}
	tags, err := r.TagsOf(ctx, c, live)
	if err != nil {
		return err
	}
	for key := range sdk.TagsOf(c.Previous["Tags"]) {
		delete(tags, key)
	}
	maps.Copy(tags, sdk.TagsOf(c.Properties["Tags"]))
	return r.Do(ctx, c, "UpdateProject", doc{"tags": tags})
}
