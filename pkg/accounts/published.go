package accounts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ecr"
	ecrtypes "github.com/aws/aws-sdk-go-v2/service/ecr/types"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/asset/unused"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// Published returns the S3 bucket and the ECR repository that hold published assets in the process's own account, so that the caller can
// list and delete assets.
func (a *Accounts) Published(region string, in assetstore.Storage) []unused.Storage {
	return []unused.Storage{
		publishedFiles{client: s3store.NewClient(a.Config(a.Own, region), region), bucket: in.Bucket, owner: a.Own},
		&publishedImages{client: ecr.NewFromConfig(a.Config(a.Own, region)), repository: in.Repository},
	}
}

// publishedFiles lists and deletes the file assets in an S3 bucket.
type publishedFiles struct {
	client        *sdk.Client
	bucket, owner string
}

// Published implements unused.Storage. The registrations of state buckets are not assets.
func (f publishedFiles) Published(ctx context.Context) ([]unused.Asset, error) {
	infos, err := (&s3store.Store{Client: f.client, Bucket: f.bucket, Owner: f.owner}).List(ctx, "", objectstore.Bounds{})
	if err != nil {
		return nil, fmt.Errorf("listing the assets in bucket %s: %w", f.bucket, err)
	}
	var out []unused.Asset
	for _, i := range infos {
		if !strings.HasPrefix(i.Key, layout.Registration.Prefix()) {
			out = append(out, unused.Asset{Store: f.bucket, Name: i.Key, Size: i.Size, Modified: i.LastModified})
		}
	}
	return out, nil
}

// Delete implements unused.Storage.
func (f publishedFiles) Delete(ctx context.Context, a unused.Asset) error {
	if _, err := f.client.DeleteObject(ctx, &sdk.DeleteObjectInput{Bucket: &f.bucket, Key: &a.Name, ExpectedBucketOwner: &f.owner}); err != nil {
		return fmt.Errorf("deleting %s from bucket %s: %w", a.Name, f.bucket, err)
	}
	return nil
}

// publishedImages lists and deletes the tagged images in an ECR repository.
type publishedImages struct {
	client     *ecr.Client
	repository string

	// indexes has the tags of the images for several platforms that Published has found.
	indexes sync.Map
	mu      sync.Mutex
	// platformsKept is the first error that has left a manifest of a deleted index behind.
	platformsKept error
}

// Published implements unused.Storage.
func (i *publishedImages) Published(ctx context.Context) ([]unused.Asset, error) {
	var out []unused.Asset
	pages := ecr.NewDescribeImagesPaginator(i.client, &ecr.DescribeImagesInput{
		RepositoryName: &i.repository, Filter: &ecrtypes.DescribeImagesFilter{TagStatus: ecrtypes.TagStatusTagged},
	})
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if _, ok := errors.AsType[*ecrtypes.RepositoryNotFoundException](err); ok {
			return nil, nil
		}
		if err != nil {
			return nil, fmt.Errorf("listing the images in repository %s: %w", i.repository, err)
		}
		for _, image := range page.ImageDetails {
			for _, tag := range image.ImageTags {
				if slices.Contains(indexTypes, aws.ToString(image.ImageManifestMediaType)) {
					i.indexes.Store(tag, true)
				}
				out = append(out, unused.Asset{Store: i.repository, Name: tag, Image: true, Size: aws.ToInt64(image.ImageSizeInBytes), Modified: aws.ToTime(image.ImagePushedAt)})
			}
		}
	}
	return out, nil
}

// Delete implements unused.Storage. It also deletes the manifests of an image for several platforms. If that fails, Warnings says so.
func (i *publishedImages) Delete(ctx context.Context, a unused.Asset) error {
	var platforms []string
	if _, isIndex := i.indexes.Load(a.Name); isIndex {
		var err error
		if platforms, err = i.platformsOf(ctx, a.Name); awscall.Denied(err) {
			i.notePlatforms(err)
		} else if err != nil {
			return err // The index stays, so that the next gc can still find its manifests.
		}
	}
	if err := i.remove(ctx, ecrtypes.ImageIdentifier{ImageTag: &a.Name}); err != nil {
		return err
	}
	for _, digest := range platforms {
		i.notePlatforms(i.deletePlatform(ctx, digest))
	}
	return nil
}

// remove deletes a tag or a manifest. It succeeds if that does not exist, or if ECR reports one of the expected failures.
func (i *publishedImages) remove(ctx context.Context, id ecrtypes.ImageIdentifier, expected ...ecrtypes.ImageFailureCode) error {
	name := aws.ToString(cmp.Or(id.ImageTag, id.ImageDigest))
	out, err := i.client.BatchDeleteImage(ctx, &ecr.BatchDeleteImageInput{RepositoryName: &i.repository, ImageIds: []ecrtypes.ImageIdentifier{id}})
	if err != nil {
		return fmt.Errorf("deleting image %s from repository %s: %w", name, i.repository, err)
	}
	for _, f := range out.Failures {
		if f.FailureCode != ecrtypes.ImageFailureCodeImageNotFound && !slices.Contains(expected, f.FailureCode) {
			return fmt.Errorf("deleting image %s from repository %s: %s", name, i.repository, aws.ToString(f.FailureReason))
		}
	}
	return nil
}
