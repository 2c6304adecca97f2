package accounts

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"

	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/asset/unused"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// Several state buckets can share Slipway's own asset storage, because its names depend only on the account and the region. Each of them
// has a registration in the asset bucket (layout.Registration), which also stands for the repository. That tells gc which buckets to read.

// Registrar registers the state bucket in the storage that a deploy publishes to. It is safe for concurrent use.
type Registrar struct {
	Storage *AssetStorage
	// StateBucket returns the state bucket, which belongs to the process's own account.
	StateBucket func(ctx context.Context) (statebucket.Found, error)

	// lastRun maps an attempt to the ID of the latest run that has made it.
	lastRun sync.Map
}

// attempt identifies a registration, and the roles that it is written with.
type attempt struct {
	in                    asset.Target
	role, destinationRole string
}

// Register implements run.Engine.RegisterBucket. It does so once for each run, storage and role. It does nothing for the storage of
// cdk bootstrap or of slipway onboard, or for a bucket that the app has chosen, because gc deletes nothing there.
func (r *Registrar) Register(ctx context.Context, a request.Asset, env asset.Env) (warnings diag.Diagnostics) {
	if a.StorageBucket != "" {
		warnings = r.once(ctx, asset.Target{Account: env.Account, Region: env.Region, Bucket: a.StorageBucket})
	}
	for _, d := range a.Asset.Destinations {
		ctx, to, err := asset.TargetOf(ctx, d, env)
		if err != nil {
			continue // publishing reports it
		}
		if bucket, ok := ownBucketOf(to); ok {
			warnings = append(warnings, r.once(ctx, bucket)...)
		}
	}
	return warnings
}

// ownBucketOf returns the asset bucket that has the registrations for a bucket or repository, if that has one of Slipway's default names.
func ownBucketOf(t asset.Target) (_ asset.Target, ok bool) {
	withoutRegion := assetstore.OwnNames(t.Account, "")
	region, ok := strings.CutPrefix(t.Bucket, withoutRegion.Bucket)
	if t.Repository != "" {
		region, ok = strings.CutPrefix(t.Repository, withoutRegion.Repository)
	}
	return asset.Target{Account: t.Account, Region: region, Bucket: assetstore.OwnNames(t.Account, region).Bucket}, ok
}

// once registers the state bucket, unless the run in ctx has already tried that. A later run writes the registration again, in case
// somebody has deleted it.
func (r *Registrar) once(ctx context.Context, in asset.Target) diag.Diagnostics {
	acting := acting.Of(ctx)
	key := attempt{in: in, role: acting.Role.ARN, destinationRole: asset.ForeignOf(ctx).Role}
	if last, _ := r.lastRun.Swap(key, acting.RunID); last == acting.RunID {
		return nil
	}
	bucket, err := r.StateBucket(ctx)
	if err != nil {
		return notRegistered(in, err)
	}
	return r.Storage.Register(ctx, in, bucket)
}

// Register writes the registration of a state bucket of the process's own account to an asset bucket. It returns a warning if that fails.
// The write is not conditional, so that it renews the object's date. The gc of an earlier release deletes any old object.
func (b *AssetStorage) Register(ctx context.Context, in asset.Target, stateBucket statebucket.Found) diag.Diagnostics {
	key := layout.Registration.Key(b.aws.Own, stateBucket.Name)

	var pinning sync.WaitGroup
	var pinErr error
	pinning.Go(func() { pinErr = b.pin(ctx, stateBucket, in.Bucket, key) })
	_, err := b.objects(in).Put(ctx, key, nil, objectstore.Condition{})
	pinning.Wait()

	switch {
	case err != nil:
		return notRegistered(in, err)
	case pinErr != nil:
		return diag.Diagnostics{{
			Severity: diag.Warning, Code: "state_bucket_not_registered", Summary: "cdkd gc may delete the registration of the state bucket",
			Detail: pinErr.Error(), Next: "The next upload or bootstrap tries again.",
		}}
	}
	return nil
}

// pin mentions a registration in a file of the state bucket that the gc of cdkd searches for the objects in use.
func (b *AssetStorage) pin(ctx context.Context, stateBucket statebucket.Found, assetBucket, key string) error {
	body, err := format.Marshal(map[string]string{"registration": "s3://" + assetBucket + "/" + key})
	if err != nil {
		return err
	}

	// The role of a stack may not write to the state bucket.
	client := s3store.NewClient(b.aws.Base, stateBucket.Region)
	objects := &s3store.Store{Client: client, Bucket: stateBucket.Name, Owner: b.aws.Own, Clock: b.aws.Clock}
	_, err = objects.Put(ctx, layout.RegistrationPin.Key(assetBucket), body, objectstore.Condition{})
	return err
}

func notRegistered(in asset.Target, err error) diag.Diagnostics {
	d := diag.Diagnostic{
		Severity: diag.Warning, Code: "state_bucket_not_registered", Summary: "the state bucket could not be registered in the asset " + in.String(),
		Detail: err.Error(),
		Next:   "If it is not registered yet, the gc of another state bucket may delete its assets. The next upload or bootstrap tries again.",
	}
	if awscall.Status(err) == http.StatusForbidden {
		d.Detail = "s3:PutObject is denied"
		d.Next = "Allow it on " + in.Bucket + "/" + layout.Registration.Prefix() + "*. If the state bucket is not registered yet, the gc of another one may delete its assets."
	}
	return diag.Diagnostics{d}
}

// objects returns the objects of an asset bucket whose region is known. Unlike client, it needs no permission to list the bucket.
func (b *AssetStorage) objects(in asset.Target) *s3store.Store {
	b.mu.Lock()
	client := b.clients[ownedBucket{in.Bucket, in.Account}]
	b.mu.Unlock()
	if client == nil {
		client = s3store.NewClient(b.aws.Config(in.Account, in.Region), in.Region)
	}
	return &s3store.Store{Client: client, Bucket: in.Bucket, Owner: in.Account, Clock: b.aws.Clock}
}

// Registered lists the state buckets that use an asset bucket, without opening them. The first is own, a bucket of the process's account,
// whether or not it is registered. A registration that can't be understood yields a bucket that is unreadable.
func (b *AssetStorage) Registered(ctx context.Context, in asset.Target, own string) ([]unused.StateBucket, error) {
	infos, err := b.objects(in).List(ctx, layout.Registration.Prefix(), objectstore.Bounds{})
	if err != nil {
		return nil, fmt.Errorf("listing the state buckets that are registered in %s: %w", in, err)
	}
	buckets := []unused.StateBucket{{Name: own, Account: b.aws.Own, Own: true}}
	for _, info := range infos {
		found := unused.StateBucket{
			Name: layout.Registration.Value(info.Key, "bucket"), Account: layout.Registration.Value(info.Key, "account"),
			Registration: "s3://" + in.Bucket + "/" + info.Key,
		}
		switch {
		case strings.HasSuffix(info.Key, "/"): // The S3 console creates such an object for a folder.
		case found.Name == own && found.Account == b.aws.Own:
			buckets[0].Registration = found.Registration
		case found.Name == "" || found.Account == "":
			buckets = append(buckets, unused.StateBucket{Name: info.Key, Registration: found.Registration, Error: "this release does not understand its registration"})
		default:
			buckets = append(buckets, found)
		}
	}
	return buckets, nil
}

// StateBuckets is like Registered, and also looks for each of the other buckets. It sets Objects, Gone or Error.
func (b *AssetStorage) StateBuckets(ctx context.Context, in asset.Target, own string) ([]unused.StateBucket, error) {
	buckets, err := b.Registered(ctx, in, own)
	for i := range buckets {
		if found := &buckets[i]; !found.Own && found.Error == "" {
			b.aws.openStateBucket(ctx, found)
		}
	}
	return buckets, err
}

// openStateBucket finds a state bucket in any region. For another account it uses that account's profile or role. Without one it uses the
// process's own credentials, which the bucket's policy may allow.
func (a *Accounts) openStateBucket(ctx context.Context, b *unused.StateBucket) {
	reader := a.Own
	if a.Profiles[b.Account] != nil || a.Roles[b.Account] != "" {
		reader = b.Account
	}
	client := func(region string) *sdk.Client { return s3store.NewClient(a.Config(reader, region), region) }
	region, err := s3store.BucketRegion(ctx, client(a.Base.Region), b.Name, b.Account)
	_, badRole := errors.AsType[*RoleError](err)
	_, badProfile := errors.AsType[*ProfileError](err)
	switch {
	case err == nil:
		b.Objects = &s3store.Store{Client: client(region), Bucket: b.Name, Owner: b.Account, Clock: a.Clock}
	case badRole, badProfile: // The status of such an error is not that of S3.
		b.Error = err.Error()
	case awscall.Code(err) == "NotFound", awscall.Code(err) == "NoSuchBucket": // A source of credentials can respond with 404 too.
		b.Gone = true
	case awscall.Status(err) == http.StatusForbidden:
		b.Error = "s3:ListBucket is denied, or the bucket no longer belongs to account " + b.Account
	default:
		b.Error = err.Error()
	}
}
