package iam

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/provider/direct"
)

// exchange replaces policies or principals so that the access that both templates allow never lapses: it grants first and revokes
// afterwards. Each function is called with one name at a time and is idempotent.
//
// It revokes first in two cases. A principal at one of its quotas has no room for both, and IAM takes names that differ only in case for
// the same name, so the revocation would undo the grant.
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

// move puts a policy on the principals that the template names and removes it from those that it no longer names. Unless again is set,
// it skips the principals that had the policy before.
func move(ctx context.Context, c *call, kinds []principals, again bool) error {
	for _, k := range kinds {
		before := direct.Texts(c.Previous[k.property])
		now := direct.Texts(c.Properties[k.property])
		granted := now
		if !again {
			granted = direct.Without(now, before)
		}
		err := exchange(granted, direct.Without(before, now),
			func(name string) error { return k.put(ctx, c, name) },
			func(name string) error { return k.remove(ctx, c, name) })
		if err != nil {
			return err
		}
	}
	return nil
}
