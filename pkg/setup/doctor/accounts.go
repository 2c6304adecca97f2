package doctor

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/grants"
	"github.com/slipway-cdk/slipway/pkg/accounts/inspection"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/remote"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
)

// Only the control plane can assume its execution roles, so it reads what the checks in this file judge.

// inspectThrough returns the function that asks a control plane. See remote.Plane.Inspect.
func (x *checkRun) inspectThrough(d descriptor.Descriptor) func(context.Context, inspection.Query, []byte) ([]inspection.Role, error) {
	return func(ctx context.Context, q inspection.Query, policy []byte) ([]inspection.Role, error) {
		if err := d.CheckProtocol(); err != nil {
			return nil, err
		}

		ctx, cancel := context.WithTimeout(ctx, inspectionTimeout)
		defer cancel()
		return remote.Connect(x.Config, d, x.userID).Inspect(ctx, q, policy)
	}
}

// inspectionTimeout limits the wait for a control plane that does not work.
const inspectionTimeout = 2 * time.Minute

// inspectRoles checks the execution roles through the control plane. An administrator passes the stored policy, and gets all roles.
// resources returns those that are deployed under a role.
func (x *checkRun) inspectRoles(ctx context.Context, policy []byte, stacks []deployedStack, resources func(role string) []grants.Resource) {
	q := inspection.Query{Qualifier: x.Qualifier, Regions: map[string][]string{}}
	for _, s := range stacks {
		q.Regions[s.account] = collections.SortUnique(append(q.Regions[s.account], s.Region))
	}

	roles, err := x.inspect(ctx, q, policy)
	if err != nil {
		x.addCheck(executionRole, finding.Unknown, "the control plane could not check its roles and their accounts: "+err.Error(),
			"Correct what the other checks have found, and repeat the command.")
		return
	}

	checked := map[string]bool{}
	for _, role := range roles {
		account := accountOf(role.ARN)
		name := "account " + account
		if role.Unusable != nil {
			x.addCheck(name, finding.Failed, cmp.Or(role.Unusable.Detail, role.Unusable.Summary), role.Unusable.NextText())
			continue
		}

		x.addCheck(name, finding.OK, "the control plane can assume "+role.ARN, "")
		if account == x.account && policy != nil { // An administrator has read these with its own credentials.
			continue
		}

		x.judgeRole(name, role, resources(role.ARN))
		for _, storage := range role.Storage {
			if place := account + storage.Region; !checked[place] && account != x.account {
				checked[place] = true
				x.judgeStorage(name+": "+assetStorage, account, storage, false)
			}
		}
	}
}

// judgeRole checks the permissions of a role that the control plane has assumed.
func (x *checkRun) judgeRole(name string, role inspection.Role, deployed []grants.Resource) {
	account := accountOf(role.ARN)
	if role.Unread != "" {
		_, roleName, _ := strings.Cut(role.ARN, ":role/")
		x.addCheck(name, finding.Unknown, role.ARN+" may not read its own policies: "+role.Unread, "If slipway onboard created the role, run ",
			diag.Slipway("onboard").Flags("--dry-run").Option("--role-name", roleName), " with credentials of account ", account, ".")
		return
	}

	region := role.Storage[0].Region
	x.checkGrants(role.ARN, role.Grants, grants.Session{Role: role.ARN, Account: account, Region: region}, deployed)
	x.publishing(name, role.ARN, role.Grants, region)
}
