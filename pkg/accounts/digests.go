package accounts

import (
	"context"
	"fmt"
	"io"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/s3upload"
	"github.com/slipway-cdk/slipway/pkg/engine/assettrust"
)

const (
	// digestMetadata is the user-defined metadata that has an object's digest. An ETag can't serve, because it is not a digest of the
	// content in a bucket that is encrypted with KMS (https://docs.aws.amazon.com/AmazonS3/latest/API/API_Object.html).
	digestMetadata = "slipway-digest"
	// emptyZipDigest is the digest of a zip archive without entries.
	emptyZipDigest = "sha256:8739c76e681f900923b900c9df0ef75cf421d39cabb54650c4b9ad19b6a76d85"
)

var _ assettrust.Files = (*AssetStorage)(nil)

// Inspect implements assettrust.Files.
func (b *AssetStorage) Inspect(ctx context.Context, bucket, key string) (assettrust.Stored, error) {
	object, err := b.head(ctx, bucket, key)
	if object == nil {
		return assettrust.Stored{}, err
	}
	stored := assettrust.Stored{Exists: true, Digest: object.Metadata[digestMetadata]}
	if asset.IsEmptyZip(asset.ZipContentType, aws.ToInt64(object.ContentLength)) && (stored.Digest == "" || stored.Digest == emptyZipDigest) {
		stored.EmptyArchive = aws.ToString(object.ETag)
	}
	return stored, nil
}

// head returns the metadata of an object, or nil if it does not exist.
func (b *AssetStorage) head(ctx context.Context, bucket, key string) (*sdk.HeadObjectOutput, error) {
	owner := b.owner(ctx)
	client, err := b.client(ctx, ownedBucket{bucket, owner})
	if err != nil {
		return nil, err
	}
	object, err := client.HeadObject(ctx, &sdk.HeadObjectInput{Bucket: &bucket, Key: &key, ExpectedBucketOwner: &owner})
	if awscall.Status(err) == http.StatusNotFound {
		return nil, nil // The object is missing, not the bucket: b.client has already verified that the bucket exists.
	}
	if err != nil {
		return nil, fmt.Errorf("looking for an object in bucket %s: %w", bucket, err)
	}
	return object, nil
}

// PutOnce implements assettrust.Files.
func (b *AssetStorage) PutOnce(ctx context.Context, bucket, key string, body io.ReadSeeker, size int64, digest string, seen assettrust.Stored) error {
	_, err := b.put(ctx, bucket, s3upload.Patience, s3upload.Object{
		Key: key, Body: s3upload.ReaderAt(body), Size: size, Metadata: map[string]string{digestMetadata: digest},
		IfAbsent: seen.EmptyArchive == "", IfMatch: seen.EmptyArchive,
	})
	return err
}
