package bootstrap

import (
	"context"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/internal/aws/descriptor"
	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// planeOf is the control plane that a stack is the stack of, by StackName.
func planeOf(stack string) (plane string, ok bool) {
	if stack == stackName {
		return descriptor.DefaultName, true
	}
	plane, ok = strings.CutPrefix(stack, stackName+"-")
	return plane, ok && plane != ""
}

// Own reports whether a stack is one that bootstrap deploys, under the caller's own permissions: a control plane's, or that of its
// execution role.
func Own(stack string) bool { return descriptor.IsOwnStack(stack) }

// ownStacks lists the stacks of the state bucket's own account. A control plane in another account shares nothing with them.
func ownStacks(ctx context.Context, states *state.Store) ([]runlog.StateAddress, error) {
	bucket := stackstate.New(states, nil)
	if bucket.Account() == "" {
		return bucket.List(ctx)
	}
	return bucket.ListAccount(ctx, bucket.Account())
}

// Others names the other control planes of a region whose stacks the state bucket has records of, in order.
func Others(ctx context.Context, states *state.Store, plane, region string) ([]string, error) {
	refs, err := ownStacks(ctx, states)
	if err != nil {
		return nil, fmt.Errorf("looking for other control planes: %w", err)
	}
	var others []string
	for _, r := range refs {
		if other, ok := planeOf(r.Name); ok && r.Region == region && r.Name != StackName(plane) {
			others = append(others, other)
		}
	}
	return others, nil
}

// RemoveAssets deletes the bucket for the functions of control planes, unless another control plane of the region has its
// functions there as well: it returns the names of those. It is called when the control plane itself is gone, and may be
// repeated. Control planes over another state bucket are not seen: the next bootstrap of such a one makes the bucket again.
func RemoveAssets(ctx context.Context, cfg aws.Config, states *state.Store, assets Bucket, plane string) (others []string, err error) {
	others, err = Others(ctx, states, plane, assets.Region)
	if err != nil || len(others) > 0 {
		return others, err
	}
	return nil, assets.Remove(ctx, cfg)
}

// CheckRegion refuses a control plane whose name another region has already: the functions' roles are named by the stack,
// and the names of roles are one for all regions of an account. One that stands in the region is never refused.
func CheckRegion(ctx context.Context, states *state.Store, plane, region string) error {
	refs, err := ownStacks(ctx, states)
	if err != nil {
		return fmt.Errorf("looking for control planes of this name: %w", err)
	}
	elsewhere := ""
	for _, r := range refs {
		switch {
		case r.Name != StackName(plane):
		case r.Region == region:
			return nil
		default:
			elsewhere = r.Region
		}
	}
	if elsewhere == "" {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Summary: "there is a control plane named " + plane + " in " + elsewhere,
		Detail: "both would have IAM roles with the same names, and role names are global in an account",
		Next:   "Give the one in " + region + " another name: --plane NAME.",
	}}
}
