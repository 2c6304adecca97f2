//go:build !localonly

package command

import (
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/internal/aws/awscall"
	"github.com/slipway-cdk/slipway/internal/aws/descriptor"
	"github.com/slipway-cdk/slipway/pkg/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// assetStorageParameter is the parameter of the control plane's stack that says where it publishes assets.
const assetStorageParameter = "AssetStorage"

// prepareStorage creates Slipway's own asset storage if the command asks for it, or if it installs a new control plane. An upgrade
// keeps the storage that the control plane has.
func (env *environment) prepareStorage(ctx context.Context, cfg aws.Config, objects objectstore.Store, in *installation) error {
	asked := in.f.Assets || in.parameters[assetStorageParameter] == descriptor.OwnStorage
	byDefault, err := in.getsOwnStorage(ctx, objects)
	if err != nil || !asked && !byDefault {
		return err
	}
	if byDefault {
		in.parameters[assetStorageParameter] = descriptor.OwnStorage
	}
	if in.f.change.DryRun {
		return nil
	}
	own, err := bootstrap.MakeStorage(ctx, cfg, objects, in.account, in.region, env.clock.Now())
	if !asked && strings.HasPrefix(awscall.Code(err), "AccessDenied") {
		delete(in.parameters, assetStorageParameter)
		env.streams.Diagnostics(diag.Diagnostics{{
			Severity: diag.Warning, Detail: err.Error(),
			Summary: "Slipway's own asset storage could not be created, so the control plane publishes to the storage of cdk bootstrap",
			Next: "Don't run `cdk gc` there. Or allow s3:CreateBucket and ecr:CreateRepository, and run `slipway bootstrap --parameter " +
				assetStorageParameter + "=" + descriptor.OwnStorage + "`.",
		}})
		return nil
	}
	if err == nil {
		env.streams.Notice("Assets of %s go to bucket %s and repository %s.", in.region, own.Bucket, own.Repository)
	}
	return err
}

// getsOwnStorage reports whether the command installs a new control plane without choosing its asset storage.
func (in *installation) getsOwnStorage(ctx context.Context, objects objectstore.Store) (bool, error) {
	if _, chosen := in.parameters[assetStorageParameter]; chosen || in.f.BucketOnly {
		return false, nil
	}
	stack := in.asm.Stacks[0]
	if t, err := template.Parse(stack.Template); err != nil || t.Parameters[assetStorageParameter] == nil {
		return false, err // the assembly of an earlier release has no such parameter
	}
	if in.newBucket {
		return true, nil
	}
	rec, err := (&state.Store{Objects: objects, Prefix: in.prefix}).Look(ctx, stack.Name, in.region)
	if state.IsNotFound(err) {
		return true, nil
	}
	return err == nil && len(rec.Resources) == 0, err
}
