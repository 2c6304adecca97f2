package accounts

import (
	"context"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/engine/assettrust"
)

// ListedAssets is like Accounts.AssetBuckets, but looks for an object by listing its key. That needs only s3:ListBucket, so the planner can
// find assets without the permission to read them.
func ListedAssets(a *Accounts) assettrust.Files { return listedAssets{NewAssetStorage(a, false)} }

type listedAssets struct{ *AssetStorage }

// Exists implements asset.Bucket.
func (b listedAssets) Exists(ctx context.Context, bucket, key string) (bool, error) {
	owner := b.owner(ctx)
	client, err := b.client(ctx, ownedBucket{bucket, owner})
	if err != nil {
		return false, err
	}
	// S3 lists keys in ascending order, so a key comes before all others that begin with it.
	out, err := client.ListObjectsV2(ctx, &sdk.ListObjectsV2Input{Bucket: &bucket, Prefix: &key, MaxKeys: aws.Int32(1), ExpectedBucketOwner: &owner})
	if err != nil {
		return false, fmt.Errorf("listing an object in bucket %s: %w", bucket, err)
	}
	if len(out.Contents) == 0 || aws.ToString(out.Contents[0].Key) != key {
		return false, nil
	}
	return !asset.IsEmptyZip(asset.ContentTypeFrom(ctx), aws.ToInt64(out.Contents[0].Size)), nil
}
