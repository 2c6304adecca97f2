package accounts

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ecr"
	ecrtypes "github.com/aws/aws-sdk-go-v2/service/ecr/types"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/internal/model/layout"
	"github.com/slipway-cdk/slipway/pkg/assetstore"
	"github.com/slipway-cdk/slipway/pkg/objectstore/s3"
	"github.com/slipway-cdk/slipway/pkg/unused"
)

// Published returns the S3 bucket and the ECR repository that hold published assets in the process's own account, so that the caller can
// list and delete assets.
func (a *Accounts) Published(region string, in assetstore.Storage) []unused.Storage {
	return []unused.Storage{
		publishedFiles{client: s3.NewClient(a.Config(a.Own, region), region), bucket: in.Bucket, owner: a.Own},
		publishedImages{client: ecr.NewFromConfig(a.Config(a.Own, region)), repository: in.Repository},
	}
}

// publishedFiles lists and deletes the file assets in an S3 bucket.
type publishedFiles struct {
	client        *sdk.Client
	bucket, owner string
}

// Published implements unused.Storage. The registrations of state buckets are not assets.
func (f publishedFiles) Published(ctx context.Context) ([]unused.Asset, error) {
	infos, err := (&s3.Store{Client: f.client, Bucket: f.bucket, Owner: f.owner}).List(ctx, "")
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
}

// Published implements unused.Storage.
func (i publishedImages) Published(ctx context.Context) ([]unused.Asset, error) {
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
				out = append(out, unused.Asset{Store: i.repository, Name: tag, Image: true, Size: aws.ToInt64(image.ImageSizeInBytes), Modified: aws.ToTime(image.ImagePushedAt)})
			}
		}
	}
	return out, nil
}

// Delete implements unused.Storage.
func (i publishedImages) Delete(ctx context.Context, a unused.Asset) error {
	out, err := i.client.BatchDeleteImage(ctx, &ecr.BatchDeleteImageInput{RepositoryName: &i.repository, ImageIds: []ecrtypes.ImageIdentifier{{ImageTag: &a.Name}}})
	if err != nil {
		return fmt.Errorf("deleting image %s from repository %s: %w", a.Name, i.repository, err)
	}
	for _, f := range out.Failures {
		if f.FailureCode != ecrtypes.ImageFailureCodeImageNotFound {
			return fmt.Errorf("deleting image %s from repository %s: %s", a.Name, i.repository, aws.ToString(f.FailureReason))
		}
	}
	return nil
}
