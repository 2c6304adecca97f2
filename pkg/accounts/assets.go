package accounts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ecr"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/s3upload"
	"github.com/slipway-cdk/slipway/pkg/lib/activity"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// checkTTL is how long a successful check of a bucket or repository is cached. The check is requested twice for each deploy: once
// during planning and once when the deploy starts.
const checkTTL = time.Minute

// AssetStorage checks the S3 buckets and ECR repositories that receive assets, and stores files in S3. A bucket may be in any region, but
// must belong to the account that the context names (see acting.Acting). If the context names none, it must belong to the process's own
// account. The owner is checked because anyone can guess the name of a CDK asset bucket and create it first.
type AssetStorage struct {
	// Notes is the directory that records incomplete uploads, so that a later process can resume them. It is "" in a Lambda function.
	Notes string

	aws        *Accounts
	ownStorage bool
	// parts limits the concurrent parts of all uploads, so that they leave room on a slow line for other requests.
	parts chan struct{}

	mu      sync.Mutex
	clients map[ownedBucket]*sdk.Client
	found   map[asset.Target]time.Time
}

// NewAssetStorage returns an AssetStorage for all accounts that the argument a can reach. ownStorage is true if the process's own account
// uses the asset storage of `slipway bootstrap --assets` instead of the CDK's. That decides which command is suggested in the error for a
// missing bucket or repository.
func NewAssetStorage(a *Accounts, ownStorage bool) *AssetStorage {
	return &AssetStorage{
		aws: a, ownStorage: ownStorage, parts: make(chan struct{}, asset.Uploads),
		clients: map[ownedBucket]*sdk.Client{}, found: map[asset.Target]time.Time{},
	}
}

type ownedBucket struct{ bucket, owner string }

// owner returns the expected owner of the asset buckets for the stack in ctx.
func (b *AssetStorage) owner(ctx context.Context) string {
	return cmp.Or(asset.ForeignOf(ctx).Account, acting.Of(ctx).Stack.Account, b.aws.Own)
}

var (
	_ asset.Bucket        = (*AssetStorage)(nil)
	_ asset.TargetChecker = (*AssetStorage)(nil)
)

// CheckTarget implements asset.TargetChecker.
func (b *AssetStorage) CheckTarget(ctx context.Context, t asset.Target) error {
	now := cmp.Or[clock.Clock](b.aws.Clock, clock.Real{}).Now()
	b.mu.Lock()
	at, ok := b.found[t]
	b.mu.Unlock()
	if ok && now.Sub(at) < checkTTL {
		return nil
	}
	var err error
	action := "s3:ListBucket"
	if t.Repository != "" {
		action, err = "ecr:DescribeRepositories", b.findRepository(ctx, t)
	} else {
		_, err = b.findBucket(ctx, t)
	}
	var role *RoleError
	switch {
	case err == nil:
		b.mu.Lock()
		defer b.mu.Unlock()
		b.found[t] = now
		return nil
	case errors.As(err, &role):
		return role
	case isDenied(err) || awscall.Status(err) == http.StatusForbidden && t.Bucket != "": // S3 reports a denied HEAD request only by its status, without an error code
		return &asset.CheckDeniedError{Target: t, Action: action, Err: err}
	}
	return err
}

func (b *AssetStorage) findRepository(ctx context.Context, t asset.Target) error {
	_, err := ecr.NewFromConfig(b.aws.Config(t.Account, t.Region)).DescribeRepositories(ctx, &ecr.DescribeRepositoriesInput{RepositoryNames: []string{t.Repository}})
	if awscall.Code(err) == "RepositoryNotFoundException" {
		return b.missing(ctx, t)
	}
	if err != nil {
		return fmt.Errorf("looking for repository %s: %w", t.Repository, err)
	}
	return nil
}

// missing returns the error for a bucket or repository that does not exist. The error says how to create it, which differs between
// Slipway's asset storage and the CDK's. Slipway's storage is used only for assets that go to the stack's own account and region.
func (b *AssetStorage) missing(ctx context.Context, t asset.Target) error {
	stack := acting.Of(ctx).Stack
	redirected := b.ownStorage && t.Account == b.aws.Own && t.Account == stack.Account && t.Region == stack.Region
	return &asset.MissingTargetError{Target: t, Next: assetstore.HowToCreate(t, redirected)}
}

// Exists implements asset.Bucket.
func (b *AssetStorage) Exists(ctx context.Context, bucket, key string) (bool, error) {
	object, err := b.head(ctx, bucket, key)
	if object == nil {
		return false, err
	}
	return !asset.IsEmptyZip(asset.ContentTypeFrom(ctx), aws.ToInt64(object.ContentLength)), nil
}

// Put implements asset.Bucket. It is idempotent, because the key contains the hash of the content.
func (b *AssetStorage) Put(ctx context.Context, bucket, key string, body io.ReadSeeker, size int64) error {
	_, err := b.put(ctx, bucket, s3upload.Patience, s3upload.Object{Key: key, Body: s3upload.ReaderAt(body), Size: size})
	return err
}

// Create uploads a file unless its key already exists. It implements asset.Publisher.Create. It does not wait for the end of an outage,
// because the publisher falls back on Put.
func (b *AssetStorage) Create(ctx context.Context, at asset.Location, body io.ReadSeeker, size int64) (created bool, err error) {
	result, err := b.put(ctx, at.Bucket, 0, s3upload.Object{Key: at.Key, Body: s3upload.ReaderAt(body), Size: size, IfAbsent: true})
	return err == nil && !result.Existed, err
}

func (b *AssetStorage) put(ctx context.Context, bucket string, patience time.Duration, o s3upload.Object) (s3upload.Result, error) {
	owner := b.owner(ctx)
	client, err := b.client(ctx, ownedBucket{bucket, owner})
	if err != nil {
		return s3upload.Result{}, err
	}
	o.ContentType = asset.ContentTypeFrom(ctx)
	o.Progress = activity.Sent(ctx)
	o.Exists = func(ctx context.Context) (bool, error) { return b.Exists(ctx, bucket, o.Key) }
	return s3upload.Uploader{
		API: client, Bucket: bucket, Owner: owner, Notes: b.Notes, AbortOnCancel: true, Slots: b.parts, Patience: patience, Clock: b.aws.Clock,
	}.Put(ctx, o)
}

// client returns the client for a bucket's region. The first call for a bucket also verifies that it exists and has the expected owner.
func (b *AssetStorage) client(ctx context.Context, at ownedBucket) (*sdk.Client, error) {
	b.mu.Lock()
	client, ok := b.clients[at]
	b.mu.Unlock()
	if ok {
		return client, nil
	}
	region := cmp.Or(acting.Of(ctx).Stack.Region, b.aws.Base.Region)
	if m := regionInName().FindStringSubmatch(at.bucket); m != nil {
		region = m[1]
	}
	return b.findBucket(ctx, asset.Target{Account: at.owner, Region: region, Bucket: at.bucket})
}

// regionInName finds the region in the name that the CDK gives an asset bucket.
var regionInName = lazy.Regexp(`^cdk-[a-z0-9]+-assets-[0-9]{12}-([a-z0-9-]+)$`)

// findBucket asks S3 for the region of a bucket, and caches a client for that region. It sends the request to the target's region,
// because the bucket's account may not have enabled the region of this process.
func (b *AssetStorage) findBucket(ctx context.Context, t asset.Target) (*sdk.Client, error) {
	region, err := s3store.BucketRegion(ctx, s3store.NewClient(b.aws.Config(t.Account, cmp.Or(t.Region, b.aws.Base.Region)), ""), t.Bucket, t.Account)
	if awscall.Status(err) == http.StatusNotFound {
		return nil, b.missing(ctx, t)
	}
	if err != nil {
		return nil, err
	}
	client := s3store.NewClient(b.aws.Config(t.Account, region), region)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.clients[ownedBucket{t.Bucket, t.Account}] = client
	return client, nil
}
