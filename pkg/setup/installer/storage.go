package installer

import (
	"cmp"
	"context"
	"net/http"
	"strconv"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/storage"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/asset/unused"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// assetStorageParameter is the stack parameter that selects where the control plane publishes assets.
const assetStorageParameter = "AssetStorage"

// stateBucket returns the desired configuration of the state bucket.
func (in *Installation) stateBucket() storage.Bucket {
	bucket := storage.StateBucket(in.bucket.Name, in.bucket.Region, in.account, in.target.StateBucket.Prefix)
	bucket.Clock = in.target.Clock
	if days, err := strconv.ParseInt(in.parameter("JournalDays"), 10, 32); err == nil && days >= 0 {
		bucket.RunDays = cmp.Or(int32(days), storage.Forever)
	}

	return bucket
}

// prepareStateBucket creates the state bucket, or adds the settings that it lacks.
func (in *Installation) prepareStateBucket(ctx context.Context, cfg aws.Config) error {
	if p := in.existing.stateBucket; p != nil {
		return in.applyStorage(ctx, p)
	}

	err := in.prepareBucket(ctx, cfg, in.stateBucket())
	if err == nil && in.newBucket && !in.opts.DryRun {
		in.host.Notice("Created bucket %s in %s.", in.bucket.Name, in.bucket.Region)
	}
	return err
}

// prepareResponseBucket creates the bucket for the responses of custom resources, unless the state bucket is in the same region. Only
// handlers without a route to the internet need it, so a denial is a warning.
func (in *Installation) prepareResponseBucket(ctx context.Context, cfg aws.Config) error {
	if in.region == in.bucket.Region {
		return nil
	}
	bucket := storage.ResponseBucket(in.account, in.region)
	err := in.prepareBucket(ctx, cfg, bucket)
	switch {
	case awscall.Status(err) == http.StatusForbidden:
		in.host.Diagnostics(diag.Diagnostics{{
			Severity: diag.Warning, Code: "response_bucket_missing", Summary: "custom resources in isolated subnets of " + in.region + " can't respond without bucket " + bucket.Name,
			Detail: err.Error(), Next: "If you have such resources, allow s3:ListBucket and s3:CreateBucket on that bucket, and repeat the command.",
		}})
		return nil
	case err == nil && !in.opts.DryRun:
		in.host.Notice("Custom resources in %s respond to bucket %s.", in.region, bucket.Name)
	}
	return err
}

// prepareStorage creates Slipway's own asset storage if the user requests it, or if the command installs a new control plane. An upgrade
// keeps the control plane's current storage.
func (in *Installation) prepareStorage(ctx context.Context, cfg aws.Config, objects objectstore.Store) error {
	asked := in.asksForOwnStorage()
	byDefault, err := in.getsOwnStorage()
	if err != nil || !asked && !byDefault {
		return err
	}
	if byDefault {
		in.parameters[assetStorageParameter] = descriptor.OwnStorage
	}
	own, err := in.applyAssets(ctx, cfg, objects)
	if !asked && awscall.Denied(err) {
		delete(in.parameters, assetStorageParameter)
		in.host.Diagnostics(diag.Diagnostics{{
			Severity: diag.Warning, Code: "asset_storage_not_created", Detail: err.Error(),
			Summary: "Slipway's own asset storage could not be created, so the control plane publishes to the storage of cdk bootstrap",
		}}.WithNext("Don't run `cdk gc` there. Or allow s3:CreateBucket and ecr:CreateRepository, and run ",
			diag.Slipway("bootstrap").Option("--parameter", assetStorageParameter+"="+descriptor.OwnStorage), "."))
		return nil
	}
	if err == nil && !in.opts.DryRun {
		in.host.Notice("Assets of %s go to bucket %s and repository %s.", in.region, own.Bucket, own.Repository)
	}
	return err
}

// applyAssets creates or completes the asset bucket and the image repository, and records their names in the state bucket.
func (in *Installation) applyAssets(ctx context.Context, cfg aws.Config, objects objectstore.Store) (assetstore.Storage, error) {
	found := in.existing.assets
	if found == nil {
		assets := storage.Assets{Account: in.account, Region: in.region, Tags: in.tags()}
		if !in.newBucket || !in.opts.DryRun {
			assets.Objects = objects
		}

		read, err := assets.Plan(ctx, cfg)
		if err != nil {
			return assetstore.Storage{}, err
		}
		found = &read
	}

	for _, p := range found.Plans {
		if err := in.applyStorage(ctx, p); err != nil {
			return found.Names, err
		}
	}
	if found.Marked || in.opts.DryRun {
		return found.Names, nil
	}

	return assetstore.Write(ctx, objects, in.region, found.Names, in.target.Clock.Now())
}

// registerBucket registers the state bucket in the asset storage of every region for which it has a marker, so that the gc of another state
// bucket reads this one too. It only warns of a failure.
func (in *Installation) registerBucket(ctx context.Context, cfg aws.Config, objects objectstore.Store) {
	if in.opts.DryRun {
		return
	}
	warn := func(err error) {
		in.host.Diagnostics(diag.Diagnostics{{
			Severity: diag.Warning, Code: "state_bucket_not_registered", Summary: "the state bucket could not be registered in its asset storage",
			Detail: err.Error(), Next: "Repeat the command with s3:ListBucket on the state bucket, and s3:GetObject on its " + layout.MarkerPrefix + "*.",
		}})
	}
	markers, err := objects.List(ctx, layout.MarkerPrefix, objectstore.Bounds{})
	if err != nil {
		warn(err)
	}
	assets := accounts.NewAssetStorage(&accounts.Accounts{Base: cfg, Own: in.account, Clock: in.target.Clock, Direct: true}, true)
	for _, marker := range markers {
		region := layout.StorageMarker.Value(marker.Key, "region")
		if region == "" {
			continue
		}
		own, err := assetstore.Read(ctx, objects, region)
		if err != nil {
			warn(err)
		}
		if own.Bucket == "" {
			continue
		}
		target := asset.Target{Account: in.account, Region: region, Bucket: own.Bucket}

		var listing sync.WaitGroup
		var users []unused.StateBucket
		listing.Go(func() { users, _ = assets.Registered(ctx, target, in.bucket.Name) }) // The list is needed only for the notice.
		in.host.Diagnostics(assets.Register(ctx, target, in.bucket))
		listing.Wait()

		if len(users) > 1 {
			others := collections.Map(users[1:], func(b unused.StateBucket) string { return b.Name })
			in.host.Notice("The asset storage of %s is shared, so gc also reads these state buckets: %s.", region, strings.Join(others, ", "))
		}
	}
}

// asksForOwnStorage reports whether the options ask for Slipway's own asset storage.
func (in *Installation) asksForOwnStorage() bool {
	return in.opts.Assets || in.parameters[assetStorageParameter] == descriptor.OwnStorage
}

// getsOwnStorage reports whether the control plane should publish assets to Slipway's own bucket and image repository by default. It should
// if it is being installed for the first time, and the user has not chosen where assets are stored.
func (in *Installation) getsOwnStorage() (bool, error) {
	if _, chosen := in.parameters[assetStorageParameter]; chosen || in.opts.StorageOnly {
		return false, nil
	}
	stack := in.asm.Stacks[0]
	if t, err := template.Parse(stack.Template); err != nil || t.Parameters[assetStorageParameter] == nil {
		return false, err // The template is invalid, or it comes from an earlier release that has no AssetStorage parameter.
	}
	return len(in.before.Resources) == 0, nil
}

func (in *Installation) prepareBucket(ctx context.Context, cfg aws.Config, bucket storage.Bucket) error {
	bucket.Tags = in.tags()
	bucket.Clock = in.target.Clock
	p, err := bucket.Plan(ctx, cfg)
	if err != nil {
		return err
	}
	return in.applyStorage(ctx, p)
}

// applyStorage creates an asset bucket or an image repository. If the resource already exists, applyStorage lists the changes and asks
// before applying them. Without the user's consent it only prints a warning, because the storage works without the changes.
func (in *Installation) applyStorage(ctx context.Context, p *storage.Plan) (err error) {
	in.host.Diagnostics(collections.Map(p.Manual, p.ManualWarning))
	if len(p.Changes) > 0 {
		in.host.Notice("Changes to the existing %s, which other tools may share:", p.Resource)
	}
	for _, c := range p.Changes {
		in.host.Notice("  %s", c.Action)
	}
	if in.opts.DryRun {
		return nil
	}
	approved := len(p.Changes) == 0
	if !approved {
		if approved, err = in.host.ApproveChanges(ctx, p.Resource); err != nil {
			return err
		}
	}
	if approved {
		denied, err := p.Apply(ctx)
		in.host.Diagnostics(denied)
		return err
	}
	for _, c := range p.Changes {
		in.host.Diagnostics(diag.Diagnostics{p.Warning(c, "It is used as it is. To make the listed changes, repeat the command with --yes.")})
	}
	return nil
}
