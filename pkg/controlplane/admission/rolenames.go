package admission

import (
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

var roleName = lazy.Regexp(`^([\w+=,.@-]+/)*[\w+=,.@-]{1,64}$`)

// expandRoles replaces each role that has a name instead of an ARN with one ARN for each of the rule's accounts. Those accounts must not
// contain wildcards. Otherwise anybody could create a role with that name in their own account, and learn the external ID when Slipway
// assumes the role.
func (r *Rule) expandRoles() error {
	if !slices.ContainsFunc(r.Roles, func(role Role) bool { return role.Name != "" }) {
		return nil
	}
	if len(r.Accounts) == 0 {
		return errors.New(`a role with a "name" needs a list of account IDs in "accounts"`)
	}
	for _, account := range r.Accounts {
		if !accountID().MatchString(account) {
			return fmt.Errorf(`%q is not an account ID, and a role with a "name" allows no pattern in "accounts"`, account)
		}
	}
	region := ""
	if len(r.Regions) > 0 {
		region = r.Regions[0]
	}
	var roles []Role
	for _, role := range r.Roles {
		switch {
		case role.Name == "":
			roles = append(roles, role)
		case role.ARN != "":
			return errors.New(`a role has both "arn" and "name"`)
		case !roleName().MatchString(role.Name):
			return fmt.Errorf("%q is not a valid role name", role.Name)
		default:
			for _, account := range r.Accounts {
				role.ARN = "arn:" + partition.Of(region).Name + ":iam::" + account + ":role/" + role.Name
				roles = append(roles, role)
			}
		}
	}
	r.Roles = roles
	return nil
}
