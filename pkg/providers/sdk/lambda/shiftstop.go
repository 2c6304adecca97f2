package lambda

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/jsonapi"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcepolicy"
)

// This file stops a CodeDeploy deployment, and returns the alias's traffic to the old version.

const (
	// noteOrigin stores the version that the alias had before this operation's deployment.
	noteOrigin = "origin"
	// noteAbandoned stores the ID of the deployment that a forced unlock has left, and "none" once there is no such deployment.
	noteAbandoned = "abandoned"

	rollbackCreator = "codeDeployRollback"
	// rollbackPatience is how long a stopping run leaves the alias to CodeDeploy's rollback, which runs the user's hooks.
	rollbackPatience = 15 * time.Second
)

func getDeployment(ctx context.Context, c *call, id string) (jsonapi.Doc, error) {
	out, err := c.Client.deployments().Call(ctx, "GetDeployment", jsonapi.Doc{"deploymentId": id})
	return sdk.Filled(out["deploymentInfo"], nil), err
}

func inProgress(deployment jsonapi.Doc) bool {
	return slices.Contains(inProgressStatuses, sdk.Text(deployment["status"]))
}

// stopDeployment stops a deployment with a rollback, and returns it once it has ended. Until then it returns sdk.ErrWait.
// https://docs.aws.amazon.com/codedeploy/latest/APIReference/API_StopDeployment.html
func stopDeployment(ctx context.Context, c *call, id string) (jsonapi.Doc, error) {
	deployment, err := getDeployment(ctx, c, id)
	if err != nil || !inProgress(deployment) {
		return deployment, err
	}
	c.Prolong()
	c.Waiting("CodeDeploy is stopping its deployment " + id)
	if c.Noted("stopped") == id || deployment["creator"] == rollbackCreator {
		return nil, sdk.ErrWait
	}

	_, err = c.Client.deployments().Call(ctx, "StopDeployment", jsonapi.Doc{"deploymentId": id, "autoRollbackEnabled": true})
	switch {
	case errorKinds.IsKind(err, provider.KindAccessDenied):
		c.Waiting(provider.StopDenied("CodeDeploy's deployment "+id, "codedeploy:StopDeployment"))
		return nil, sdk.ErrWait
	case err != nil && awscall.Code(err) != "DeploymentAlreadyCompletedException":
		return nil, err
	}
	c.Note("stopped", id)
	return stopDeployment(ctx, c, id)
}

// awaitRollback returns sdk.ErrWait while CodeDeploy rolls an ended deployment back.
func awaitRollback(ctx context.Context, c *call, deployment jsonapi.Doc) error {
	id := sdk.Text(jsonapi.At(deployment, "rollbackInfo/rollbackDeploymentId"))
	if id == "" {
		return nil
	}
	rollback, err := getDeployment(ctx, c, id)
	if err != nil || !inProgress(rollback) {
		return err
	}
	c.Waiting("CodeDeploy's deployment " + id + " is returning the traffic")
	return sdk.ErrWait
}

// stopOwnShift stops this operation's deployment, unless it has succeeded. The caller's UpdateAlias then sends the old version, so the
// traffic returns even if CodeDeploy's rollback does not.
func stopOwnShift(ctx context.Context, c *call) error {
	deployment, err := stopDeployment(ctx, c, c.Noted("deployment"))
	if err != nil || deployment["status"] == "Succeeded" {
		return err
	}
	if err := awaitRollback(ctx, c, deployment); err != nil && c.Since("rollback") < rollbackPatience {
		return err
	}

	function, name := versionOf(c)
	live, err := c.Client.GetAlias(ctx, &lambda.GetAliasInput{FunctionName: &function, Name: &name})
	if err != nil {
		return err
	}
	origin := aws.ToString(live.FunctionVersion)
	if origin == c.Text("FunctionVersion") { // All traffic had been shifted, and the last hook was running.
		origin = cmp.Or(c.Noted(noteOrigin), sdk.Text(c.Previous["FunctionVersion"]), origin)
	}
	c.Stopped(map[string]any{"FunctionVersion": origin})
	return nil
}

// abandonedShift reports whether a forced unlock has cut off an update of the alias during its deployment.
func abandonedShift(c *call) bool {
	return c.Unfinished != nil && c.Unfinished.Partial && c.Unfinished.Spreading
}

// stopAbandonedShift stops the deployment that a forced unlock has left. It would block the next one, and undo a revert.
func stopAbandonedShift(ctx context.Context, c *call) error {
	if !abandonedShift(c) {
		return nil
	}
	if c.Noted(noteAbandoned) == "" {
		id, err := findAbandonedShift(ctx, c)
		if errorKinds.IsKind(err, provider.KindAccessDenied) {
			c.Warn("an earlier CodeDeploy deployment may still shift the alias's traffic, because codedeploy:ListDeployments is denied: stop it in CodeDeploy")
		} else if err != nil {
			return err
		}
		c.Note(noteAbandoned, cmp.Or(id, "none"))
	}
	if c.Noted(noteAbandoned) == "none" {
		return nil
	}

	deployment, err := stopDeployment(ctx, c, c.Noted(noteAbandoned))
	if err == nil {
		err = awaitRollback(ctx, c, deployment)
	}
	if errors.Is(err, sdk.ErrWait) {
		return sdk.ErrBusy
	}
	if err == nil {
		c.Note(noteAbandoned, "none")
	}
	return err
}

// findAbandonedShift returns the ID of another operation's running deployment of the alias, or "". A rollback has no UpdatePolicy, so it
// searches the running deployments of all groups.
func findAbandonedShift(ctx context.Context, c *call) (string, error) {
	in := jsonapi.Doc{"includeOnlyStatuses": sdk.Models(inProgressStatuses)}
	if shift, err := resourcepolicy.ShiftOf(c.UpdatePolicy); err == nil && shift.ApplicationName != "" {
		in = sdk.Filled(groupOf(shift), in)
	}
	listed, err := c.Client.deployments().All(ctx, "ListDeployments", in, "deployments")
	if err != nil {
		return "", err
	}

	for _, id := range sdk.Texts(listed) {
		deployment, err := getDeployment(ctx, c, id)
		if errorKinds.Unless(err, provider.KindAccessDenied) != nil { // The role may read its own deployments.
			return "", err
		}
		description := sdk.Text(deployment["description"])
		if strings.HasPrefix(description, shiftSubject(c)) && description != shiftDescription(c) {
			return id, nil
		}
	}
	return "", nil
}
