package iam

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/iam/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// maxVersions is how many versions a policy can have.
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_iam-quotas.html
const maxVersions = 5

func managedPolicy() sdk.Kind[*iam.Client] {
	return sdk.Kind[*iam.Client]{
		Type: "AWS::IAM::ManagedPolicy", Identity: sdk.ByName,
		CreateOnly: []string{"ManagedPolicyName", "Path", "Description"},
		Create: func(ctx context.Context, c *call) (string, error) {
			in := iam.CreatePolicyInput{Tags: sdk.TagList(c.Tags(), tag)}
			if err := sdk.Into(c.Properties, &in, sdk.Renames{"ManagedPolicyName": "PolicyName"}, "ManagedPolicyName", "Path", "Description", "PolicyDocument"); err != nil {
				return "", err
			}
			out, err := c.Client.CreatePolicy(ctx, &in)
			if err != nil {
				return "", err
			}
			return *out.Policy.Arn, nil
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			path := cmp.Or(c.Text("Path"), "/")
			arn := "arn:" + sdk.Partition(c.Region) + ":iam::" + c.Account + ":policy" + path + c.Text("ManagedPolicyName")
			out, err := c.Client.GetPolicy(ctx, &iam.GetPolicyInput{PolicyArn: &arn})
			if err != nil {
				return sdk.Found{}, err
			}
			return sdk.Found{ID: *out.Policy.Arn, Tags: tagMap(out.Policy.Tags)}, nil
		},
		Facets: []sdk.Facet[*iam.Client]{
			{Properties: []string{"PolicyDocument"}, Created: true, Put: putVersion},
			{
				Properties: []string{"Roles", "Users", "Groups"},
				Put:        func(ctx context.Context, c *call) error { return move(ctx, c, attachedTo, false) },
			},
		},
		Read: readManagedPolicy, Delete: deleteManagedPolicy,
	}
}

var attachedTo = []principals{
	{"Roles", on((*iam.Client).AttachRolePolicy, "RoleName", policyARN), on((*iam.Client).DetachRolePolicy, "RoleName", policyARN)},
	{"Users", on((*iam.Client).AttachUserPolicy, "UserName", policyARN), on((*iam.Client).DetachUserPolicy, "UserName", policyARN)},
	{"Groups", on((*iam.Client).AttachGroupPolicy, "GroupName", policyARN), on((*iam.Client).DetachGroupPolicy, "GroupName", policyARN)},
}

func policyARN(c *call) map[string]any { return map[string]any{"PolicyArn": c.PhysicalID} }

// putVersion creates a new default version. If the policy is at its version limit, it first deletes the oldest non-default version.
func putVersion(ctx context.Context, c *call) error {
	document, err := sdk.Document(c.Properties["PolicyDocument"])
	if err != nil {
		return err
	}
	versions, err := otherVersions(ctx, c)
	if err != nil {
		return err
	}
	if len(versions) >= maxVersions-1 {
		if _, err := c.Client.DeletePolicyVersion(ctx, &iam.DeletePolicyVersionInput{PolicyArn: &c.PhysicalID, VersionId: versions[0].VersionId}); gone(err) != nil {
			return err
		}
	}
	_, err = c.Client.CreatePolicyVersion(ctx, &iam.CreatePolicyVersionInput{PolicyArn: &c.PhysicalID, PolicyDocument: &document, SetAsDefault: true})
	return err
}

// otherVersions returns the non-default versions, oldest first.
func otherVersions(ctx context.Context, c *call) ([]types.PolicyVersion, error) {
	var versions []types.PolicyVersion
	pages := iam.NewListPolicyVersionsPaginator(c.Client, &iam.ListPolicyVersionsInput{PolicyArn: &c.PhysicalID})
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		for _, v := range page.Versions {
			if !v.IsDefaultVersion {
				versions = append(versions, v)
			}
		}
	}
	slices.SortFunc(versions, func(a, b types.PolicyVersion) int {
		return aws.ToTime(a.CreateDate).Compare(aws.ToTime(b.CreateDate))
	})
	return versions, nil
}

// entities returns the names of the roles, users and groups that the policy is attached to, by property.
func entities(ctx context.Context, c *call) (map[string][]string, error) {
	out := map[string][]string{}
	pages := iam.NewListEntitiesForPolicyPaginator(c.Client, &iam.ListEntitiesForPolicyInput{PolicyArn: &c.PhysicalID})
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		for _, e := range page.PolicyRoles {
			out["Roles"] = append(out["Roles"], aws.ToString(e.RoleName))
		}
		for _, e := range page.PolicyUsers {
			out["Users"] = append(out["Users"], aws.ToString(e.UserName))
		}
		for _, e := range page.PolicyGroups {
			out["Groups"] = append(out["Groups"], aws.ToString(e.GroupName))
		}
	}
	return out, nil
}

// readManagedPolicy reads the policy's attachments only if the template or the state lists attachments, or if the request has no
// properties. It skips them otherwise, because other resources can attach the policy too.
func readManagedPolicy(ctx context.Context, c *call) (sdk.Live, error) {
	out, err := c.Client.GetPolicy(ctx, &iam.GetPolicyInput{PolicyArn: &c.PhysicalID})
	if err != nil {
		return sdk.Live{}, err
	}
	version, err := c.Client.GetPolicyVersion(ctx, &iam.GetPolicyVersionInput{PolicyArn: &c.PhysicalID, VersionId: out.Policy.DefaultVersionId})
	if err != nil {
		return sdk.Live{}, err
	}
	p := out.Policy
	properties := sdk.From(c.Type, p, sdk.Renames{"ManagedPolicyName": "PolicyName"})
	properties["PolicyDocument"] = sdk.ParseDocument(version.PolicyVersion.Document)
	unrecorded := len(c.Properties) == 0 && len(c.Previous) == 0
	if unrecorded || c.Known("Roles") != nil || c.Known("Users") != nil || c.Known("Groups") != nil {
		who, err := entities(ctx, c)
		if err != nil {
			return sdk.Live{}, err
		}
		for property, names := range who {
			if unrecorded || c.Known(property) != nil {
				properties[property] = sdk.Models(names)
			}
		}
	}
	return sdk.Live{Properties: properties, Attributes: map[string]any{
		"PolicyArn": c.PhysicalID, "PolicyId": aws.ToString(p.PolicyId), "DefaultVersionId": aws.ToString(p.DefaultVersionId),
		"IsAttachable": p.IsAttachable, "AttachmentCount": int(aws.ToInt32(p.AttachmentCount)),
		"PermissionsBoundaryUsageCount": int(aws.ToInt32(p.PermissionsBoundaryUsageCount)),
		"CreateDate":                    aws.ToTime(p.CreateDate).UTC().Format("2006-01-02T15:04:05Z"),
		"UpdateDate":                    aws.ToTime(p.UpdateDate).UTC().Format("2006-01-02T15:04:05Z"),
	}}, nil
}

// deleteManagedPolicy detaches the policy from the principals listed in its properties, and then deletes the policy and its versions. If
// somebody else has attached the policy to another principal, the delete fails, as in CloudFormation. Detaching the policy there would
// change that principal's permissions.
func deleteManagedPolicy(ctx context.Context, c *call) error {
	for _, k := range attachedTo {
		for _, name := range sdk.Texts(c.Previous[k.property]) {
			if err := gone(k.remove(ctx, c, name)); err != nil {
				return err
			}
		}
	}
	_, err := c.Client.DeletePolicy(ctx, &iam.DeletePolicyInput{PolicyArn: &c.PhysicalID})
	if !errorKinds.IsKind(err, provider.KindDependencyViolation) {
		return err
	}
	who, listErr := entities(ctx, c)
	if listErr != nil {
		return listErr
	}
	if others := slices.Concat(who["Roles"], who["Users"], who["Groups"]); len(others) > 0 {
		return &provider.Error{
			Kind: provider.KindDependencyViolation, Code: "DeleteConflict", Err: err,
			Message: "the policy is still attached to " + strings.Join(others, ", ") + ": detach it from them, and then repeat the command",
		}
	}
	versions, listErr := otherVersions(ctx, c)
	if listErr != nil {
		return listErr
	}
	for _, v := range versions {
		if _, err := c.Client.DeletePolicyVersion(ctx, &iam.DeletePolicyVersionInput{PolicyArn: &c.PhysicalID, VersionId: v.VersionId}); gone(err) != nil {
			return err
		}
	}
	_, err = c.Client.DeletePolicy(ctx, &iam.DeletePolicyInput{PolicyArn: &c.PhysicalID})
	return err
}
