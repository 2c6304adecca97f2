package lambda

import (
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/slipway-cdk/slipway/internal/awscall"
	"github.com/slipway-cdk/slipway/internal/jsonapi"
	"github.com/slipway-cdk/slipway/internal/resourcepolicy"
	"github.com/slipway-cdk/slipway/pkg/provider/direct"
)

// shiftTraffic has CodeDeploy move an alias to its new version, where its UpdatePolicy says so. It waits in every mode: the former
// version is deleted afterwards, and a deployment that an alarm or a hook stops has to fail the deploy.
func shiftTraffic(ctx context.Context, c *call) error {
	if c.UpdatePolicy[resourcepolicy.AliasUpdate] == nil || !c.Changed("FunctionVersion") {
		return nil
	}
	if c.Noted("deployment") == "" {
		id, err := beginShift(ctx, c)
		if err != nil || id == "" {
			return err
		}
		c.Note("deployment", id)
		return direct.ErrWait
	}
	out, err := c.Client.deployments().Call(ctx, "GetDeployment", jsonapi.Doc{"deploymentId": c.Noted("deployment")})
	switch status := direct.Text(jsonapi.At(out, "deploymentInfo/status")); {
	case err != nil || status == "Succeeded":
		return err
	case status == "Failed" || status == "Stopped":
		reason := direct.Text(jsonapi.At(out, "deploymentInfo/errorInformation/message"))
		return direct.Broken("CodeDeploy's deployment "+c.Noted("deployment")+" has "+strings.ToLower(status), &reason)
	}
	c.Prolong() // CodeDeploy has deadlines of its own
	return direct.ErrWait
}

// beginShift returns this operation's deployment, which has the mark in its description; "" when there is nothing to shift.
func beginShift(ctx context.Context, c *call) (string, error) {
	shift, err := resourcepolicy.ShiftOf(c.UpdatePolicy)
	if err != nil {
		return "", direct.Invalid(err.Error())
	}
	api, description := c.Client.deployments(), c.Marked("", 0)
	group := jsonapi.Doc{"applicationName": shift.ApplicationName, "deploymentGroupName": shift.DeploymentGroupName}
	active, err := api.All(ctx, "ListDeployments", direct.Filled(group, jsonapi.Doc{"includeOnlyStatuses": []any{"Created", "Queued", "InProgress", "Baking", "Ready"}}), "deployments")
	if err != nil {
		return "", err
	}
	for _, id := range direct.Texts(active) {
		if out, err := api.Call(ctx, "GetDeployment", jsonapi.Doc{"deploymentId": id}); err != nil || jsonapi.At(out, "deploymentInfo/description") == description {
			return id, err
		}
	}
	if len(active) > 0 {
		return "", direct.ErrWait // a group has one at a time
	}
	function, name := versionOf(c)
	live, err := c.Client.GetAlias(ctx, &lambda.GetAliasInput{FunctionName: &function, Name: &name})
	if err != nil || aws.ToString(live.FunctionVersion) == c.Text("FunctionVersion") {
		return "", err
	}
	function, _ = functionOf(function)
	// https://docs.aws.amazon.com/codedeploy/latest/userguide/reference-appspec-file-structure-resources.html
	spec := jsonapi.Doc{"version": "0.0", "Resources": []any{jsonapi.Doc{function: jsonapi.Doc{"Type": "AWS::Lambda::Function", "Properties": jsonapi.Doc{
		"Name": function, "Alias": name, "CurrentVersion": live.FunctionVersion, "TargetVersion": c.Text("FunctionVersion"),
	}}}}}
	for _, hook := range [][2]string{{"BeforeAllowTraffic", shift.BeforeAllowTrafficHook}, {"AfterAllowTraffic", shift.AfterAllowTrafficHook}} {
		if hooks, _ := spec["Hooks"].([]any); hook[1] != "" {
			spec["Hooks"] = append(hooks, jsonapi.Doc{hook[0]: hook[1]})
		}
	}
	out, err := api.Call(ctx, "CreateDeployment", direct.Filled(group, jsonapi.Doc{
		"description": description, "revision": jsonapi.Doc{"revisionType": "AppSpecContent", "appSpecContent": jsonapi.Doc{"content": direct.Text(spec)}},
	}))
	if awscall.Code(err) == "DeploymentLimitExceededException" {
		return "", direct.ErrWait
	}
	return direct.Text(out["deploymentId"]), err
}
