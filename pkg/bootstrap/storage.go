package bootstrap

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ecr"
	"github.com/aws/aws-sdk-go-v2/service/ecr/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/internal/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/assetstore"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	store "github.com/slipway-cdk/slipway/pkg/objectstore/s3"
)

// MakeStorage creates storage for the assets of a region, as cdkd's bootstrap does: a bucket, a repository with immutable tags,
// and last the marker in the state bucket that names both. Where a marker exists, it only recreates a bucket or repository that
// was deleted. It is idempotent.
func MakeStorage(ctx context.Context, cfg aws.Config, objects objectstore.Store, account, region string, now time.Time) (assetstore.Storage, error) {
	storage, err := assetstore.Read(ctx, objects, region)
	if err != nil {
		return storage, err
	}
	registry := ecr.NewFromConfig(cfg, func(o *ecr.Options) { o.Region = region })
	marked, needsBucket, needsRepository := storage != assetstore.Storage{}, true, true
	if marked {
		// Other errors are ignored: whoever may not look at the storage could always repeat this command.
		_, err = store.NewClient(cfg, region).HeadBucket(ctx, &s3.HeadBucketInput{Bucket: &storage.Bucket, ExpectedBucketOwner: &account})
		needsBucket = awscall.Code(err) == "NotFound" || awscall.Code(err) == "NoSuchBucket"
		_, err = registry.DescribeRepositories(ctx, &ecr.DescribeRepositoriesInput{RepositoryNames: []string{storage.Repository}})
		needsRepository = awscall.Code(err) == "RepositoryNotFoundException"
	} else {
		storage = assetstore.OwnNames(account, region)
	}
	if needsBucket {
		if _, err := (Bucket{Name: storage.Bucket, Region: region, Account: account}).Make(ctx, cfg); err != nil {
			return storage, err
		}
	}
	if needsRepository {
		_, err = registry.CreateRepository(ctx, &ecr.CreateRepositoryInput{RepositoryName: &storage.Repository, ImageTagMutability: types.ImageTagMutabilityImmutable})
		var exists *types.RepositoryAlreadyExistsException
		if err != nil && !errors.As(err, &exists) {
			return storage, fmt.Errorf("creating repository %s: %w", storage.Repository, err)
		}
	}
	if marked {
		return storage, nil
	}
	return assetstore.Write(ctx, objects, region, storage, now)
}
