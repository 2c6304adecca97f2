package admission

import (
	"context"
	"crypto/hmac"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/accounts/inspection"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// maxInspectedRegions limits the regions that one query checks under a role.
const maxInspectedRegions = 20

// inspectedStack is the stack in the session tags of an inspection.
const inspectedStack = "slipway-doctor"

var literalRegion = lazy.Regexp(`^[a-z]{2,8}(-[a-z]+)+-[0-9]+$`)

// inspectRoles inspects the execution roles of the caller's rules, or those of all rules for an administrator.
func (a *uploadAdmission) inspectRoles(ctx context.Context, q inspection.Query) ([]inspection.Role, error) {
	d := a.admitter
	if d.Inspect == nil {
		return nil, rejection("unsupported_in_mode", "this control plane assumes no roles", "", "")
	}
	isAdministrator, err := a.knowsPolicy(ctx, q.Proof)
	if err != nil {
		return nil, err
	}

	var roles []Role
	regions := map[string][]string{}
	for _, rule := range a.policy.Rules {
		if !isAdministrator && !rule.matchesCaller(a.uploadKey.who) {
			continue
		}

		for _, role := range rule.Roles {
			if _, seen := regions[role.ARN]; !seen {
				roles = append(roles, role)
			}
			regions[role.ARN] = slices.Concat(regions[role.ARN], rule.Regions, q.Regions[role.account()])
		}
	}

	return parallel.Map(roles, func(role Role) (inspection.Role, error) {
		named := slices.DeleteFunc(collections.SortUnique(regions[role.ARN]), func(region string) bool { return !literalRegion().MatchString(region) })
		if len(named) == 0 {
			named = []string{d.Region}
		}

		stack := addrs.StackRef{Account: role.account(), Region: named[0], Name: inspectedStack}
		ctx := acting.With(ctx, acting.Acting{Role: *role.assumedBy(a.uploadKey.who), RunID: a.runID, Stack: stack})
		return d.Inspect(ctx, inspection.Request{Regions: named[:min(len(named), maxInspectedRegions)], Qualifier: q.Qualifier, OwnStorage: d.OwnStorage}), nil
	})
}

// knowsPolicy reports whether a proof is that of somebody who can read the stored policy.
func (a *uploadAdmission) knowsPolicy(ctx context.Context, proof string) (bool, error) {
	if proof == "" {
		return false, nil
	}

	stored, err := a.admitter.Engine.Objects.Get(ctx, layout.PolicyKey)
	if err != nil {
		return false, fmt.Errorf("reading the policy: %w", err)
	}
	return hmac.Equal([]byte(proof), []byte(inspection.Prove(stored.Body, a.runID))), nil
}
