package iam

import (
	"cmp"
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func pathFacet[In, Out any](update sdk.Operation[*iam.Client, In, Out, iam.Options], field string) sdk.Facet[*iam.Client] {
	return sdk.Facet[*iam.Client]{
		Properties: []string{"Path"}, Created: true, Defaults: map[string]any{"Path": "/"}, Put: sdk.PutByID(update, field, sdk.Renames{"Path": "NewPath"}, "Path"),
	}
}

func user() sdk.Kind[*iam.Client] {
	const name, boundary = "UserName", "PermissionsBoundary"
	policies := policyCalls{
		attach: callOf((*iam.Client).AttachUserPolicy, name), detach: callOf((*iam.Client).DetachUserPolicy, name),
		put: callOf((*iam.Client).PutUserPolicy, name), remove: callOf((*iam.Client).DeleteUserPolicy, name),
		get: callOf((*iam.Client).GetUserPolicy, name), list: callOf((*iam.Client).ListUserPolicies, name),
		attached: callOf((*iam.Client).ListAttachedUserPolicies, name),
	}
	belongings := append(policies.facets(),
		membership("Groups", "GroupName", callOf((*iam.Client).AddUserToGroup, name), callOf((*iam.Client).RemoveUserFromGroup, name)),
		sdk.Facet[*iam.Client]{Properties: []string{"LoginProfile"}, Put: putLogin},
	)
	read := func(ctx context.Context, c *call) (sdk.Live, error) {
		out, err := c.Client.GetUser(ctx, &iam.GetUserInput{UserName: &c.PhysicalID})
		if err != nil {
			return sdk.Live{}, err
		}
		model := sdk.From(c.Type, out.User, nil)
		if b := out.User.PermissionsBoundary; b != nil {
			model[boundary] = aws.ToString(b.PermissionsBoundaryArn)
		}
		err = cmp.Or(policies.read(ctx, c, model), callOf((*iam.Client).ListGroupsForUser, name).into(ctx, c, model, "Groups", "Groups/*/GroupName"))
		return sdk.Live{Properties: model, Attributes: map[string]any{"Arn": aws.ToString(out.User.Arn)}}, err
	}
	return sdk.Kind[*iam.Client]{
		Type: "AWS::IAM::User", Identity: sdk.ByName, CreateOnly: []string{name},
		Create: sdk.CreateNamed((*iam.Client).CreateUser, name, "Path", boundary),
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			return sdk.FoundAt(ctx, c, c.Text(name), read)
		},
		Facets: append([]sdk.Facet[*iam.Client]{
			pathFacet((*iam.Client).UpdateUser, name),
			{Properties: []string{boundary}, Created: true, Put: sdk.PutOrRemove(boundary,
				sdk.PutByID((*iam.Client).PutUserPermissionsBoundary, name, nil, boundary),
				func(ctx context.Context, c *call) error {
					return gone(sdk.Err(c.Client.DeleteUserPermissionsBoundary(ctx, &iam.DeleteUserPermissionsBoundaryInput{UserName: &c.PhysicalID})))
				})},
			sdk.TagsBy((*iam.Client).TagUser, (*iam.Client).UntagUser, name, sdk.ID),
		}, belongings...),
		Read: read, Prepare: stripped(belongings), Delete: sdk.CallByID((*iam.Client).DeleteUser, name),
	}
}

// putLogin sends the password only if it has changed in the template, because the user may have chosen a new one.
func putLogin(ctx context.Context, c *call) error {
	if !c.Has("LoginProfile") {
		return gone(sdk.Err(c.Client.DeleteLoginProfile(ctx, &iam.DeleteLoginProfileInput{UserName: &c.PhysicalID})))
	}
	login := sdk.Filled(c.Properties["LoginProfile"], map[string]any{"UserName": c.PhysicalID})
	_, err := sdk.Submit(ctx, c.Client.CreateLoginProfile, new(iam.CreateLoginProfileInput), login, nil)
	if !errorKinds.IsKind(err, provider.KindAlreadyExists) {
		return err
	}
	if c.Creating() || sdk.Text(sdk.Dig(c.Previous, "LoginProfile/Password")) == sdk.Text(login["Password"]) {
		delete(login, "Password")
	}
	return sdk.Err(sdk.Submit(ctx, c.Client.UpdateLoginProfile, new(iam.UpdateLoginProfileInput), login, nil))
}

func group() sdk.Kind[*iam.Client] {
	const name = "GroupName"
	policies := policyCalls{
		attach: callOf((*iam.Client).AttachGroupPolicy, name), detach: callOf((*iam.Client).DetachGroupPolicy, name),
		put: callOf((*iam.Client).PutGroupPolicy, name), remove: callOf((*iam.Client).DeleteGroupPolicy, name),
		get: callOf((*iam.Client).GetGroupPolicy, name), list: callOf((*iam.Client).ListGroupPolicies, name),
		attached: callOf((*iam.Client).ListAttachedGroupPolicies, name),
	}
	bare := func(ctx context.Context, c *call) (sdk.Live, error) {
		out, err := c.Client.GetGroup(ctx, &iam.GetGroupInput{GroupName: &c.PhysicalID})
		if err != nil {
			return sdk.Live{}, err
		}
		return sdk.Live{Properties: sdk.From(c.Type, out.Group, nil), Attributes: map[string]any{"Arn": aws.ToString(out.Group.Arn)}}, nil
	}
	return sdk.Kind[*iam.Client]{
		Type: "AWS::IAM::Group", Identity: sdk.ByName, LookFirst: true, CreateOnly: []string{name},
		Create: func(ctx context.Context, c *call) (string, error) {
			return c.Text(name), sdk.Err(sdk.Submit(ctx, c.Client.CreateGroup, new(iam.CreateGroupInput), c.Given(name, "Path"), nil))
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			return sdk.LikeAt(ctx, c, c.Text(name), bare)
		},
		Facets: append(policies.facets(), pathFacet((*iam.Client).UpdateGroup, name)),
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			live, err := bare(ctx, c)
			if err == nil {
				err = policies.read(ctx, c, live.Properties)
			}
			return live, err
		},
		Prepare: stripped(policies.facets()), Delete: sdk.CallByID((*iam.Client).DeleteGroup, name),
	}
}
