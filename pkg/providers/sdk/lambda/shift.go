package lambda

import (
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/jsonapi"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcepolicy"
)

// These are the statuses of a CodeDeploy deployment that is still running or has failed.
var (
	inProgressStatuses = []string{"Created", "Queued", "InProgress", "Baking", "Ready"}
	failedStatuses     = []string{"Failed", "Stopped"}
)

// latestShifts is how many deployments findShift checks. CodeDeploy lists the newest first.
const latestShifts = 20

// shiftTraffic uses CodeDeploy to move an alias to its new version, if the alias's UpdatePolicy requests that. It waits for CodeDeploy even
// with --no-wait, for two reasons. The old version is deleted afterwards. Also, the deploy must fail if an alarm or a hook stops the
// traffic shift.
func shiftTraffic(ctx context.Context, c *call) error {
	if err := stopAbandonedShift(ctx, c); err != nil {
		return err
	}
	if !shifts(c) {
		return nil
	}

	c.Spreading("a CodeDeploy deployment that goes on shifting the traffic")
	if c.Noted("deployment") == "" {
		id, err := beginShift(ctx, c)
		if err != nil || id == "" {
			return err
		}
		c.Note("deployment", id)
		return sdk.ErrWait
	}
	if c.Stop {
		return stopOwnShift(ctx, c)
	}

	info, err := getDeployment(ctx, c, c.Noted("deployment"))
	switch status := sdk.Text(info["status"]); {
	case err != nil || status == "Succeeded":
		return err
	case slices.Contains(failedStatuses, status):
		reason := sdk.Text(jsonapi.At(info, "errorInformation/message"))
		return sdk.Broken("CodeDeploy's deployment "+c.Noted("deployment")+" has "+strings.ToLower(status), &reason)
	}
	c.Waiting("CodeDeploy's deployment " + c.Noted("deployment") + " is shifting the traffic")
	c.Prolong() // Restart Slipway's timeout for the operation. CodeDeploy has a timeout of its own.
	return sdk.ErrWait
}

// shifts reports whether an update needs a deployment. One that has begun is followed to its end, even if the alias has moved already.
func shifts(c *call) bool {
	return c.UpdatePolicy[resourcepolicy.AliasUpdate] != nil && (c.Changed("FunctionVersion") || c.Noted("deployment") != "")
}

func groupOf(shift resourcepolicy.Shift) jsonapi.Doc {
	return jsonapi.Doc{"applicationName": shift.ApplicationName, "deploymentGroupName": shift.DeploymentGroupName}
}

// shiftDescription returns the description of this operation's deployment. It begins with shiftSubject.
func shiftDescription(c *call) string { return shiftSubject(c) + c.Marked("", 0) }

// shiftSubject names the alias, so that a later operation can recognize a deployment that shifts its traffic.
func shiftSubject(c *call) string {
	function, name := versionOf(c)
	function, _ = functionOf(function)
	return "Slipway: " + function + ":" + name + " "
}

// findShift returns the ID of the CodeDeploy deployment that an earlier call of this operation started, or "". If another deployment is
// running, findShift waits, because a deployment group runs only one deployment at a time. The alias alone does not show whether the
// earlier deployment succeeded: if a hook fails after the traffic shift, the alias may still point to the new version.
func findShift(ctx context.Context, c *call, group jsonapi.Doc) (string, error) {
	api := c.Client.deployments()
	statuses := inProgressStatuses
	if c.Doubt || c.Attempt > 1 || c.Noted("asked") != "" {
		statuses = slices.Concat(inProgressStatuses, failedStatuses)
	}
	listed, err := api.All(ctx, "ListDeployments", sdk.Filled(group, jsonapi.Doc{"includeOnlyStatuses": sdk.Models(statuses)}), "deployments")
	if err != nil {
		return "", err
	}
	var busy error
	for _, id := range sdk.Texts(listed[:min(len(listed), latestShifts)]) {
		info, err := getDeployment(ctx, c, id)
		ours := info["description"] == shiftDescription(c) || info["description"] == c.Marked("", 0) // Earlier releases don't name the alias.
		if err != nil || (ours && info["creator"] != rollbackCreator) {
			return id, err
		}
		if inProgress(info) {
			c.Waiting("CodeDeploy's earlier deployment " + id + " has not ended")
			busy = sdk.ErrBusy
		}
	}
	return "", busy
}

// beginShift finds or starts this operation's CodeDeploy deployment, and returns its ID. The deployment's description has a string that
// identifies the operation, so that a retry can find it. The result is "" if there is no traffic to shift.
func beginShift(ctx context.Context, c *call) (string, error) {
	shift, err := resourcepolicy.ShiftOf(c.UpdatePolicy)
	if err != nil {
		return "", sdk.Invalid(err.Error())
	}
	group := groupOf(shift)
	if id, err := findShift(ctx, c, group); err != nil || id != "" {
		return id, err
	}
	function, name := versionOf(c)
	live, err := c.Client.GetAlias(ctx, &lambda.GetAliasInput{FunctionName: &function, Name: &name})
	if err != nil || aws.ToString(live.FunctionVersion) == c.Text("FunctionVersion") {
		return "", err
	}
	if c.Stop {
		return "", provider.StoppedBeforeWrite(!c.Doubt && c.Noted("asked") == "")
	}
	c.Note(noteOrigin, aws.ToString(live.FunctionVersion))

	function, _ = functionOf(function)
	// https://docs.aws.amazon.com/codedeploy/latest/userguide/reference-appspec-file-structure-resources.html
	spec := jsonapi.Doc{"version": "0.0", "Resources": []any{jsonapi.Doc{function: jsonapi.Doc{"Type": "AWS::Lambda::Function", "Properties": jsonapi.Doc{
		"Name": function, "Alias": name, "CurrentVersion": live.FunctionVersion, "TargetVersion": c.Text("FunctionVersion"),
	}}}}}
	for _, hook := range [][2]string{{"BeforeAllowTraffic", shift.BeforeAllowTrafficHook}, {"AfterAllowTraffic", shift.AfterAllowTrafficHook}} {
		if hook[1] != "" {
			hooks, _ := spec["Hooks"].([]any)
			spec["Hooks"] = append(hooks, jsonapi.Doc{hook[0]: hook[1]})
		}
	}
	c.Note("asked", "yes")
	out, err := c.Client.deployments().Call(ctx, "CreateDeployment", sdk.Filled(group, jsonapi.Doc{
		"description": shiftDescription(c), "revision": jsonapi.Doc{"revisionType": "AppSpecContent", "appSpecContent": jsonapi.Doc{"content": sdk.Text(spec)}},
	}))
	if awscall.Code(err) == "DeploymentLimitExceededException" {
		return "", sdk.ErrWait
	}
	return sdk.Text(out["deploymentId"]), err
}
