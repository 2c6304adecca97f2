package iam

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// exchange switches from one set of policies or principals to another. It grants first and revokes afterwards, so access that both the old
// and the new template allow is never interrupted. The callbacks receive one name at a time and must be idempotent.
//
// It revokes first in two cases. One is that a principal has reached a quota, and has no room for the old and the new item together. The
// other is that an old and a new name differ only in case. IAM treats them as the same name, so revoking last would undo the grant.
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_iam-quotas.html
func exchange(granted, revoked []string, grant, revoke func(name string) error) error {
	revokeAll := func() error { return each(revoked, func(name string) error { return gone(revoke(name)) }) }
	respelled := slices.ContainsFunc(granted, func(name string) bool {
		return slices.ContainsFunc(revoked, func(other string) bool { return strings.EqualFold(name, other) })
	})
	if !respelled {
		err := each(granted, grant)
		if err == nil {
			return revokeAll()
		}
		if awscall.Code(err) != "LimitExceeded" || len(revoked) == 0 {
			return err
		}
	}
	if err := revokeAll(); err != nil {
		return err
	}
	return each(granted, grant)
}

func each(names []string, do func(name string) error) error {
	for _, name := range names {
		if err := do(name); err != nil {
			return err
		}
	}
	return nil
}

// move adds a policy to the principals listed in the template, and removes it from the principals that are no longer listed. Principals
// that already had the policy are skipped, unless the "again" argument is true.
func move(ctx context.Context, c *call, kinds []principals, again bool) error {
	for _, k := range kinds {
		before := sdk.Texts(c.Previous[k.property])
		now := sdk.Texts(c.Properties[k.property])
		granted := now
		if !again {
			granted = sdk.Without(now, before)
		}
		err := exchange(granted, sdk.Without(before, now),
			func(name string) error { return k.put(ctx, c, name) },
			func(name string) error { return k.remove(ctx, c, name) })
		if err != nil {
			return err
		}
	}
	return nil
}
