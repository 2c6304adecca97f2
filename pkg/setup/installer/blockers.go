package installer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// checkRemovable refuses to remove a control plane if IAM would not delete one of its policies or roles. The destroy would find that out
// only after it has deleted half of the resources.
func (in *Installation) checkRemovable(ctx context.Context, cfg aws.Config, states *state.Store) error {
	stacks := []string{in.asm.Stacks[0].Name}
	if !in.opts.NoRole {
		stacks = append(stacks, bootstrap.RoleStackName(in.name))
	}
	var records []*state.Record
	for _, name := range stacks {
		if rec, _, err := states.Load(ctx, name, in.region); err == nil { // The plan reports a state that can't be read.
			records = append(records, rec)
		}
	}
	blockers, err := removalBlockers(ctx, iam.NewFromConfig(cfg), records)
	if err != nil {
		in.host.Diagnostics(notListed("IAM attachments",
			"iam:ListEntitiesForPolicy, iam:ListAttachedRolePolicies, iam:ListRolePolicies and iam:ListInstanceProfilesForRole", err))
	}
	return blockers.Err()
}

// removalBlockers returns an error for each managed policy and role of some stacks to which something outside them is attached. If a
// request fails, it still checks the other resources.
func removalBlockers(ctx context.Context, client *iam.Client, stacks []*state.Record) (blockers diag.Diagnostics, failure error) {
	// own has the physical IDs of the stacks' resources, and declared has the strings in their properties.
	own := map[string]bool{}
	declared := map[string]bool{}
	for _, rec := range stacks {
		for _, r := range rec.Resources {
			own[r.PhysicalID] = true
			for _, text := range jsonvalue.Texts(r.Properties) {
				declared[text] = true
			}
		}
	}
	for _, rec := range stacks {
		for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
			r := rec.Resources[id]
			d := diag.Diagnostic{Severity: diag.Error, Code: "removal_blocked", Stack: rec.StackName, LogicalID: id}
			var foreign []string
			var err error
			switch r.ResourceType {
			case resourcetype.IAMManagedPolicy:
				foreign, err = usersOfPolicy(ctx, client, r.PhysicalID, own)
				d.Summary = "IAM can't delete the policy " + r.PhysicalID + ", because it is attached"
				d.Next = "Nothing was deleted. Detach the policy from them, and repeat the command."
			case resourcetype.IAMRole:
				foreign, err = attachedToRole(ctx, client, r.PhysicalID, func(name string) bool { return own[name] || declared[name] })
				d.Summary = "IAM can't delete the role " + r.PhysicalID + ", because it has attachments that its stack has not created"
				d.Next = "Nothing was deleted. Remove them from the role, and repeat the command."
			}
			if failure == nil && awscall.Code(err) != "NoSuchEntity" {
				failure = err
			}
			if len(foreign) > 0 {
				d.Detail = strings.Join(foreign, ", ")
				blockers = append(blockers, d)
			}
		}
	}
	return blockers, failure
}

// usersOfPolicy returns the roles, users and groups that have a managed policy, also as their permissions boundary, except those in own.
func usersOfPolicy(ctx context.Context, client *iam.Client, arn string, own map[string]bool) (found []string, _ error) {
	add := func(kind string, name *string) {
		if !own[aws.ToString(name)] {
			found = append(found, kind+" "+aws.ToString(name))
		}
	}
	for pages := iam.NewListEntitiesForPolicyPaginator(client, &iam.ListEntitiesForPolicyInput{PolicyArn: &arn}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return found, fmt.Errorf("listing the users of policy %s: %w", arn, err)
		}
		for _, role := range page.PolicyRoles {
			add("role", role.RoleName)
		}
		for _, user := range page.PolicyUsers {
			add("user", user.UserName)
		}
		for _, group := range page.PolicyGroups {
			add("group", group.GroupName)
		}
	}
	return found, nil
}

// attachedToRole returns the policies and instance profiles of a role, except its stack's own. It reads only the first page of each,
// which has up to 100.
func attachedToRole(ctx context.Context, client *iam.Client, role string, isOwn func(string) bool) (found []string, _ error) {
	add := func(kind, name string) {
		if !isOwn(name) {
			found = append(found, kind+" "+name)
		}
	}
	managed, managedErr := client.ListAttachedRolePolicies(ctx, &iam.ListAttachedRolePoliciesInput{RoleName: &role})
	if managedErr == nil {
		for _, p := range managed.AttachedPolicies {
			add("policy", aws.ToString(p.PolicyArn))
		}
	}
	inline, inlineErr := client.ListRolePolicies(ctx, &iam.ListRolePoliciesInput{RoleName: &role})
	if inlineErr == nil {
		for _, name := range inline.PolicyNames {
			add("inline policy", name)
		}
	}
	profiles, profilesErr := client.ListInstanceProfilesForRole(ctx, &iam.ListInstanceProfilesForRoleInput{RoleName: &role})
	if profilesErr == nil {
		for _, p := range profiles.InstanceProfiles {
			add("instance profile", aws.ToString(p.InstanceProfileName))
		}
	}
	return found, errors.Join(managedErr, inlineErr, profilesErr)
}
