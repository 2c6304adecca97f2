package iam

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/cdktrust"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func role() sdk.Kind[*iam.Client] {
	createRole := withTrust((*iam.Client).CreateRole, func(in *iam.CreateRoleInput) *string { return in.AssumeRolePolicyDocument })
	updateTrust := withTrust((*iam.Client).UpdateAssumeRolePolicy, func(in *iam.UpdateAssumeRolePolicyInput) *string { return in.PolicyDocument })
	return sdk.Kind[*iam.Client]{
		Type: "AWS::IAM::Role", Identity: sdk.ByName,
		Unhandled:  map[string]string{"MaxSigninSessionDuration": "newer than the provider"},
		CreateOnly: []string{"RoleName", "Path"},
		Create:     sdk.CreateNamed(createRole, "RoleName", "Path", "AssumeRolePolicyDocument", "Description", "MaxSessionDuration", "PermissionsBoundary"),
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			out, err := c.Client.GetRole(ctx, &iam.GetRoleInput{RoleName: aws.String(c.Text("RoleName"))})
			if err != nil {
				return sdk.Found{}, err
			}
			return sdk.Found{ID: *out.Role.RoleName, Tags: tagMap(out.Role.Tags)}, nil
		},
		Facets: []sdk.Facet[*iam.Client]{
			{Properties: []string{"AssumeRolePolicyDocument"}, Created: true, Put: sdk.PutByID(updateTrust, "RoleName",
				sdk.Renames{"AssumeRolePolicyDocument": "PolicyDocument"}, "AssumeRolePolicyDocument")},
			{
				Properties: []string{"Description", "MaxSessionDuration"}, Created: true,
				// https://docs.aws.amazon.com/IAM/latest/APIReference/API_UpdateRole.html
				Defaults: map[string]any{"Description": "", "MaxSessionDuration": 3600},
				Put: func(ctx context.Context, c *call) error {
					in := iam.UpdateRoleInput{RoleName: &c.PhysicalID}
					return sdk.Err(sdk.Submit(ctx, c.Client.UpdateRole, &in, c.Changes("Description", "MaxSessionDuration"), nil))
				},
			},
			{Properties: []string{"PermissionsBoundary"}, Created: true, Put: putBoundary},
			{Properties: []string{"ManagedPolicyArns"}, Put: attachPolicies},
			{Properties: []string{"Policies"}, Put: putPolicies},
			sdk.TagsBy((*iam.Client).TagRole, (*iam.Client).UntagRole, "RoleName", sdk.ID),
		},
		Read: readRole, Delete: deleteRole,
	}
}

func putBoundary(ctx context.Context, c *call) error {
	if !c.Has("PermissionsBoundary") {
		_, err := c.Client.DeleteRolePermissionsBoundary(ctx, &iam.DeleteRolePermissionsBoundaryInput{RoleName: &c.PhysicalID})
		if _, getErr := c.Client.GetRole(ctx, &iam.GetRoleInput{RoleName: &c.PhysicalID}); getErr != nil {
			// The delete returns NotFound both for a missing role and for a missing boundary. Only a missing role is an error.
			return getErr
		}
		return gone(err)
	}
	_, err := c.Client.PutRolePermissionsBoundary(ctx, &iam.PutRolePermissionsBoundaryInput{
		RoleName: &c.PhysicalID, PermissionsBoundary: aws.String(c.Text("PermissionsBoundary")),
	})
	return err
}

func attachPolicies(ctx context.Context, c *call) error {
	before := sdk.Texts(c.Previous["ManagedPolicyArns"])
	now := sdk.Texts(c.Properties["ManagedPolicyArns"])
	return exchange(sdk.Without(now, before), sdk.Without(before, now),
		func(arn string) error {
			return sdk.Err(c.Client.AttachRolePolicy(ctx, &iam.AttachRolePolicyInput{RoleName: &c.PhysicalID, PolicyArn: &arn}))
		},
		func(arn string) error {
			return sdk.Err(c.Client.DetachRolePolicy(ctx, &iam.DetachRolePolicyInput{RoleName: &c.PhysicalID, PolicyArn: &arn}))
		})
}

// inline returns the inline policies in a property value, by name.
func inline(v any) map[string]any {
	out := map[string]any{}
	list, _ := v.([]any)
	for _, e := range list {
		if policy, ok := e.(map[string]any); ok {
			out[sdk.Text(policy["PolicyName"])] = policy["PolicyDocument"]
		}
	}
	return out
}

// exchangeInline writes the template's inline policies, and deletes the policies that were removed from the template.
func exchangeInline(c *call, put func(name string, document any) error, remove func(name string) error) error {
	now := inline(c.Properties["Policies"])
	names := slices.Sorted(maps.Keys(now))
	removed := sdk.Without(slices.Sorted(maps.Keys(inline(c.Previous["Policies"]))), names)
	return exchange(names, removed, func(name string) error { return put(name, now[name]) }, remove)
}

func putPolicies(ctx context.Context, c *call) error {
	return exchangeInline(c,
		func(name string, document any) error {
			text, err := sdk.Document(document)
			if err != nil {
				return err
			}
			return sdk.Err(c.Client.PutRolePolicy(ctx, &iam.PutRolePolicyInput{RoleName: &c.PhysicalID, PolicyName: &name, PolicyDocument: &text}))
		},
		func(name string) error {
			return sdk.Err(c.Client.DeleteRolePolicy(ctx, &iam.DeleteRolePolicyInput{RoleName: &c.PhysicalID, PolicyName: &name}))
		})
}

// readRole reads only the policies that the template or the state has, because other resources also add policies to a role
// (AWS::IAM::Policy, AWS::IAM::ManagedPolicy). It reads all policies if the request asks for the full list (see sdk.Call.AsksAll).
func readRole(ctx context.Context, c *call) (sdk.Live, error) {
	out, err := c.Client.GetRole(ctx, &iam.GetRoleInput{RoleName: &c.PhysicalID})
	if err != nil {
		return sdk.Live{}, err
	}
	r := out.Role
	properties := sdk.From(c.Type, r, nil)
	properties["AssumeRolePolicyDocument"] = cdktrust.Named(sdk.ParseDocument(r.AssumeRolePolicyDocument))
	properties["Tags"] = sdk.TagModel(tagMap(r.Tags))
	delete(properties, "PermissionsBoundary")
	if r.PermissionsBoundary != nil {
		properties["PermissionsBoundary"] = aws.ToString(r.PermissionsBoundary.PermissionsBoundaryArn)
	}
	if c.Asks("ManagedPolicyArns") {
		arns, err := attached(ctx, c)
		if err != nil {
			return sdk.Live{}, err
		}
		properties["ManagedPolicyArns"] = sdk.Models(arns)
	}
	if c.Asks("Policies") {
		names, err := inlineNames(ctx, c)
		if err != nil {
			return sdk.Live{}, err
		}
		recorded := inline(c.Known("Policies"))
		var policies []any
		for _, name := range names {
			if _, ok := recorded[name]; !ok && !c.AsksAll("Policies") {
				continue
			}
			p, err := c.Client.GetRolePolicy(ctx, &iam.GetRolePolicyInput{RoleName: &c.PhysicalID, PolicyName: &name})
			if err != nil {
				return sdk.Live{}, err
			}
			policies = append(policies, map[string]any{"PolicyName": name, "PolicyDocument": sdk.ParseDocument(p.PolicyDocument)})
		}
		if len(policies) > 0 {
			properties["Policies"] = policies
		}
	}
	return sdk.Live{Properties: properties, Attributes: map[string]any{"Arn": aws.ToString(r.Arn), "RoleId": aws.ToString(r.RoleId)}}, nil
}

func attached(ctx context.Context, c *call) ([]string, error) {
	arns, err := awscall.All(ctx, iam.NewListAttachedRolePoliciesPaginator(c.Client, &iam.ListAttachedRolePoliciesInput{RoleName: &c.PhysicalID}),
		func(page *iam.ListAttachedRolePoliciesOutput) (arns []string) {
			for _, p := range page.AttachedPolicies {
				arns = append(arns, aws.ToString(p.PolicyArn))
			}
			return arns
		})
	slices.Sort(arns)
	return arns, err
}

func inlineNames(ctx context.Context, c *call) ([]string, error) {
	names, err := awscall.All(ctx, iam.NewListRolePoliciesPaginator(c.Client, &iam.ListRolePoliciesInput{RoleName: &c.PhysicalID}),
		func(page *iam.ListRolePoliciesOutput) []string { return page.PolicyNames })
	slices.Sort(names)
	return names, err
}

// deleteRole removes the role's own policies if they block the delete. A policy that somebody else has added stays and fails the delete,
// as it does in CloudFormation.
func deleteRole(ctx context.Context, c *call) error {
	in := iam.DeleteRoleInput{RoleName: &c.PhysicalID}
	_, err := c.Client.DeleteRole(ctx, &in)
	if !errorKinds.IsKind(err, provider.KindDependencyViolation) {
		return err
	}
	if c.Previous["ManagedPolicyArns"] != nil || c.Previous["Policies"] != nil {
		c.Properties = nil
		if err := cmp.Or(attachPolicies(ctx, c), putPolicies(ctx, c)); err != nil {
			return err
		}
		if _, err = c.Client.DeleteRole(ctx, &in); !errorKinds.IsKind(err, provider.KindDependencyViolation) {
			return err
		}
	}
	// Errors are ignored, because these lists only add detail to the error message.
	arns, _ := attached(ctx, c)
	names, _ := inlineNames(ctx, c)
	if len(arns)+len(names) == 0 {
		return err
	}
	return &provider.Error{
		Kind: provider.KindDependencyViolation, Code: "DeleteConflict", Err: err,
		Message: "the role still has the policies " + strings.Join(append(arns, names...), ", ") + ": remove them, and then repeat the command",
	}
}
