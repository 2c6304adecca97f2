package direct

import (
	"context"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// versionedBucket gives access to the state bucket, including earlier versions of its objects. Its methods wait until the lookup of the
// bucket has finished.
type versionedBucket struct {
	*statebucket.Store
	cfg aws.Config

	once     sync.Once
	versions objectstore.Versioned
}

// Versioning implements objectstore.Store.
func (b *versionedBucket) Versioning() objectstore.Versioned { return b }

func (b *versionedBucket) open(ctx context.Context) error {
	found, err := b.Found(ctx)
	if err == nil {
		b.once.Do(func() {
			b.versions = &s3store.Store{Client: s3store.NewClient(b.cfg, found.Region), Bucket: found.Name, Owner: found.Owner}
		})
	}
	return err
}

// Versions implements objectstore.Versioned.
func (b *versionedBucket) Versions(ctx context.Context, key string) ([]objectstore.Version, error) {
	if err := b.open(ctx); err != nil {
		return nil, err
	}
	return b.versions.Versions(ctx, key)
}

// GetVersion implements objectstore.Versioned.
func (b *versionedBucket) GetVersion(ctx context.Context, key, id string) ([]byte, error) {
	if err := b.open(ctx); err != nil {
		return nil, err
	}
	return b.versions.GetVersion(ctx, key, id)
}

// DeletedKeys implements objectstore.Versioned.
func (b *versionedBucket) DeletedKeys(ctx context.Context, prefix string) ([]string, error) {
	if err := b.open(ctx); err != nil {
		return nil, err
	}
	return b.versions.DeletedKeys(ctx, prefix)
}

// DeleteVersion implements objectstore.Versioned.
func (b *versionedBucket) DeleteVersion(ctx context.Context, key, id string) error {
	if err := b.open(ctx); err != nil {
		return err
	}
	return b.versions.DeleteVersion(ctx, key, id)
}
