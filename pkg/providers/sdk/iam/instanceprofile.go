package iam

import (
	"context"
	"errors"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/iam/types"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

func instanceProfile() sdk.Kind[*iam.Client] {
	return sdk.Kind[*iam.Client]{
		Type: "AWS::IAM::InstanceProfile", Identity: sdk.ByName,
		CreateOnly: []string{"InstanceProfileName", "Path"},
		Create:     sdk.CreateNamed((*iam.Client).CreateInstanceProfile, "InstanceProfileName", "Path"),
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			p, err := getProfile(ctx, c, c.Text("InstanceProfileName"))
			if err != nil {
				return sdk.Found{}, err
			}
			return sdk.Found{ID: *p.InstanceProfileName, Tags: tagMap(p.Tags)}, nil
		},
		Facets: []sdk.Facet[*iam.Client]{{Properties: []string{"Roles"}, Put: putRole}},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			p, err := getProfile(ctx, c, c.PhysicalID)
			if err != nil {
				return sdk.Live{}, err
			}
			return sdk.Live{
				Properties: map[string]any{
					"InstanceProfileName": *p.InstanceProfileName, "Path": aws.ToString(p.Path), "Roles": sdk.Models(roleNames(p)),
				},
				Attributes: map[string]any{"Arn": aws.ToString(p.Arn)},
			}, nil
		},
		Delete: func(ctx context.Context, c *call) error {
			for _, name := range sdk.Texts(c.Previous["Roles"]) {
				if err := gone(removeRole(ctx, c, name)); err != nil {
					return err
				}
			}
			return sdk.Err(c.Client.DeleteInstanceProfile(ctx, &iam.DeleteInstanceProfileInput{InstanceProfileName: &c.PhysicalID}))
		},
	}
}

func getProfile(ctx context.Context, c *call, name string) (*types.InstanceProfile, error) {
	out, err := c.Client.GetInstanceProfile(ctx, &iam.GetInstanceProfileInput{InstanceProfileName: &name})
	if err != nil {
		return nil, err
	}
	return out.InstanceProfile, nil
}

func roleNames(p *types.InstanceProfile) []string {
	var names []string
	for _, r := range p.Roles {
		names = append(names, aws.ToString(r.RoleName))
	}
	return names
}

func removeRole(ctx context.Context, c *call, name string) error {
	_, err := c.Client.RemoveRoleFromInstanceProfile(ctx, &iam.RemoveRoleFromInstanceProfileInput{InstanceProfileName: &c.PhysicalID, RoleName: &name})
	return err
}

// putRole sets the instance profile's role. It reads the profile first, because a profile can have only one role, and IAM rejects adding
// the same role twice.
func putRole(ctx context.Context, c *call) error {
	p, err := getProfile(ctx, c, c.PhysicalID)
	if err != nil {
		return err
	}
	have := roleNames(p)
	want := sdk.Texts(c.Properties["Roles"])
	for _, name := range sdk.Without(have, want) {
		if err := gone(removeRole(ctx, c, name)); err != nil {
			return err
		}
	}
	for _, name := range sdk.Without(want, have) {
		_, err := c.Client.AddRoleToInstanceProfile(ctx, &iam.AddRoleToInstanceProfileInput{InstanceProfileName: &c.PhysicalID, RoleName: &name})
		if err != nil && !added(ctx, c, name, err) {
			return err
		}
	}
	return nil
}

// added reports whether a failed AddRoleToInstanceProfile call can count as a success, because the profile already has that role. This
// happens if an earlier call added the role, but putRole's read did not show it yet.
// https://docs.aws.amazon.com/IAM/latest/APIReference/API_AddRoleToInstanceProfile.html
func added(ctx context.Context, c *call, name string, addErr error) bool {
	var api smithy.APIError
	if !errors.As(addErr, &api) || api.ErrorCode() != "LimitExceeded" {
		return false
	}
	p, err := getProfile(ctx, c, c.PhysicalID)
	return err == nil && slices.Contains(roleNames(p), name)
}
