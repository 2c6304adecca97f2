package bootstrap

import (
	"context"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/storage"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/setup/planecode"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	store "github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// planeOf returns the name of the control plane that a stack belongs to. It is the inverse of StackName.
func planeOf(stack string) (plane string, ok bool) {
	if stack == stackName {
		return descriptor.DefaultName, true
	}
	plane, ok = strings.CutPrefix(stack, stackName+"-")
	return plane, ok && plane != ""
}

// ownStacks lists the stacks in the account that owns the state bucket. Other accounts are ignored, because control planes in different
// accounts share nothing.
func ownStacks(ctx context.Context, states *state.Store) ([]addrs.StateAddress, error) {
	bucket := stackstate.New(states, nil)
	if bucket.Account() == "" {
		return bucket.List(ctx)
	}
	return bucket.ListAccount(ctx, bucket.Account())
}

// Others returns the sorted names of the region's other control planes that have state in the state bucket.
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

// RemoveAssets deletes the bucket that holds the Lambda code of a region's control planes. Call it after removing a control plane. If other
// control planes in the region still use the bucket, RemoveAssets deletes only this one's code, and returns their names. It is idempotent.
//
// RemoveAssets can't detect a control plane of release 0.5.0 or earlier that keeps its state in a different state bucket, so it may delete
// that control plane's code. The next `slipway bootstrap` of that control plane recreates the code bucket.
func RemoveAssets(ctx context.Context, cfg aws.Config, states *state.Store, assets storage.Bucket, plane string) (others []string, err error) {
	if others, err = Others(ctx, states, plane, assets.Region); err != nil {
		return nil, err
	}
	objects := &store.Store{Client: store.NewClient(cfg, assets.Region), Bucket: assets.Name, Owner: assets.Account}
	infos, err := objects.List(ctx, "", objectstore.Bounds{})
	if awscall.Code(err) == "NoSuchBucket" {
		return nil, nil
	}
	for _, info := range infos {
		switch owner := planecode.PlaneOf(info.Key); {
		case owner == plane && err == nil:
			err = objects.Delete(ctx, info.Key, objectstore.Condition{})
		case owner != plane && owner != "":
			others = append(others, owner)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("deleting the code of control plane %s from bucket %s: %w", plane, assets.Name, err)
	}
	if len(others) > 0 {
		return collections.SortUnique(others), nil
	}
	return nil, assets.Remove(ctx, cfg)
}

// CheckRegion rejects a new control plane if one in another region has the same name. Both would need IAM roles with the same names, and
// role names are global in an account. A control plane that already exists in this region always passes.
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
		Severity: diag.Error, Code: "control_plane_exists", Summary: "there is a control plane named " + plane + " in " + elsewhere,
		Detail: "both would have IAM roles with the same names, and role names are global in an account",
		Next:   "Give the one in " + region + " another name: --plane NAME.",
	}}
}
