package iam

import (
	"cmp"
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// policy returns the provider for AWS::IAM::Policy, which puts one inline policy on several principals. The physical ID is the policy's
// original name, even after a rename, so the current name comes from the template or the state.
func policy() sdk.Kind[*iam.Client] {
	return sdk.Kind[*iam.Client]{
		Type: "AWS::IAM::Policy", Identity: sdk.ByPut,
		Create: func(ctx context.Context, c *call) (string, error) {
			if err := checkPrincipals(ctx, c); err != nil {
				return "", err
			}
			for _, k := range inlineOn {
				if names := sdk.Texts(c.Properties[k.property]); len(names) > 0 {
					return c.Text("PolicyName"), k.put(ctx, c, names[0])
				}
			}
			return "", sdk.Invalid("a policy needs a role, a user or a group")
		},
		Facets: []sdk.Facet[*iam.Client]{{
			Properties: []string{"PolicyName", "PolicyDocument", "Roles", "Users", "Groups"},
			Put: func(ctx context.Context, c *call) error {
				if c.Previous == nil {
					return putOnOthers(ctx, c)
				}
				if err := checkPrincipals(ctx, c); err != nil {
					return err
				}
				if !c.Changed("PolicyName") {
					return move(ctx, c, inlineOn, c.Changed("PolicyDocument"))
				}
				return exchange([]string{*policyName(c)}, []string{*formerName(c)},
					func(string) error { return move(ctx, c, inlineOn, true) },
					func(string) error { return removePolicy(ctx, c) })
			},
		}},
		Read: readPolicy, Delete: removePolicy,
	}
}

// putOnOthers adds a new policy to all principals except the first. Create has already added it to the first.
func putOnOthers(ctx context.Context, c *call) error {
	first := c.Creating()
	for _, k := range inlineOn {
		for _, name := range sdk.Texts(c.Properties[k.property]) {
			if first {
				first = false
			} else if err := k.put(ctx, c, name); err != nil {
				return err
			}
		}
	}
	return nil
}

var inlineOn = []principals{
	{"Roles", on((*iam.Client).PutRolePolicy, "RoleName", inlinePolicy), on((*iam.Client).DeleteRolePolicy, "RoleName", formerPolicy)},
	{"Users", on((*iam.Client).PutUserPolicy, "UserName", inlinePolicy), on((*iam.Client).DeleteUserPolicy, "UserName", formerPolicy)},
	{"Groups", on((*iam.Client).PutGroupPolicy, "GroupName", inlinePolicy), on((*iam.Client).DeleteGroupPolicy, "GroupName", formerPolicy)},
}

func inlinePolicy(c *call) map[string]any {
	return map[string]any{"PolicyName": *policyName(c), "PolicyDocument": c.Properties["PolicyDocument"]}
}

func formerPolicy(c *call) map[string]any { return map[string]any{"PolicyName": *formerName(c)} }

// policyName returns the inline policy's name according to the template. If the template renames the policy, this is the new name, and
// formerName returns the old one.
func policyName(c *call) *string {
	if name := sdk.Text(c.Known("PolicyName")); name != "" {
		return &name
	}
	return &c.PhysicalID
}

func formerName(c *call) *string {
	if name := sdk.Text(c.Previous["PolicyName"]); name != "" {
		return &name
	}
	return policyName(c)
}

// removePolicy removes the policy from every principal that had it. After a NotFound error, it continues with the other principals and
// then returns that error.
func removePolicy(ctx context.Context, c *call) (notFound error) {
	for _, k := range inlineOn {
		for _, name := range sdk.Texts(c.Previous[k.property]) {
			err := k.remove(ctx, c, name)
			if gone(err) != nil {
				return err
			}
			notFound = cmp.Or(notFound, err)
		}
	}
	return notFound
}

// readPolicy reads the policy from each principal listed in the template or the state.
func readPolicy(ctx context.Context, c *call) (sdk.Live, error) {
	name := policyName(c)
	properties := map[string]any{"PolicyName": *name}
	for _, k := range inlineOn {
		var have []string
		for _, principal := range sdk.Texts(c.Known(k.property)) {
			document, err := getInline(ctx, c, k.property, principal)
			if errorKinds.IsKind(err, provider.KindNotFound) {
				continue
			}
			if err != nil {
				return sdk.Live{}, err
			}
			properties["PolicyDocument"] = sdk.ParseDocument(document)
			have = append(have, principal)
		}
		if len(have) > 0 {
			properties[k.property] = sdk.Models(have)
		}
	}
	if properties["PolicyDocument"] == nil {
		return sdk.Live{}, sdk.NotFound("inline policy", *name)
	}
	return sdk.Live{Properties: properties, Attributes: map[string]any{"Id": c.PhysicalID}}, nil
}

// getInline returns the document of the policy on one principal. property is the one that lists the principal.
func getInline(ctx context.Context, c *call, property, principal string) (*string, error) {
	switch property {
	case "Roles":
		out, err := c.Client.GetRolePolicy(ctx, &iam.GetRolePolicyInput{RoleName: &principal, PolicyName: policyName(c)})
		return cmp.Or(out, &iam.GetRolePolicyOutput{}).PolicyDocument, err
	case "Users":
		out, err := c.Client.GetUserPolicy(ctx, &iam.GetUserPolicyInput{UserName: &principal, PolicyName: policyName(c)})
		return cmp.Or(out, &iam.GetUserPolicyOutput{}).PolicyDocument, err
	}
	out, err := c.Client.GetGroupPolicy(ctx, &iam.GetGroupPolicyInput{GroupName: &principal, PolicyName: policyName(c)})
	return cmp.Or(out, &iam.GetGroupPolicyOutput{}).PolicyDocument, err
}

// checkPrincipals fails if a principal that is about to get the policy has another one of the same name, as CloudFormation does.
func checkPrincipals(ctx context.Context, c *call) error {
	for _, k := range inlineOn {
		arriving := sdk.Texts(c.Properties[k.property])
		if strings.EqualFold(*formerName(c), *policyName(c)) {
			arriving = sdk.Without(arriving, sdk.Texts(c.Previous[k.property]))
		}

		get := func(ctx context.Context, _ *call, principal string) (*string, error) {
			document, err := getInline(ctx, c, k.property, principal)
			return document, gone(err)
		}
		on := sdk.PolicyOn[*iam.Client]{Property: k.property, What: "principal", Get: get}
		if err := on.CheckTargets(ctx, c, arriving); err != nil {
			return err
		}
	}
	return nil
}
