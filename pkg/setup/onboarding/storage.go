package onboarding

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ecr"
	ecrtypes "github.com/aws/aws-sdk-go-v2/service/ecr/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	s3types "github.com/aws/aws-sdk-go-v2/service/s3/types"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/pkg/accounts/storage"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	store "github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// found describes the current state of a bucket or repository.
type found struct {
	exists bool
	// ours is true if the bucket or repository has the tag slipway:created-by, with which `slipway onboard` marks what it creates.
	ours bool
	// unfinished is true if onboarding was interrupted before it had configured the resource.
	unfinished bool
	empty      bool
}

// container is a bucket or a repository.
type container interface {
	read(ctx context.Context) (found, error)
	// create creates the resource, or finishes configuring it after an interruption.
	create(ctx context.Context) (warnings diag.Diagnostics, err error)
	// delete deletes the resource. It fails if the resource is not empty, unless withAssets is set.
	delete(ctx context.Context, withAssets bool) error
}

// addStorage adds the steps for the bucket and the repository of a region.
func (p *Plan) addStorage(ctx context.Context, cfg aws.Config, r Request, region string, names assetstore.Storage) error {
	for _, c := range []struct {
		container
		typeName, name string
	}{
		{bucket{storage.Bucket{Name: names.Bucket, Region: region, Account: r.Account}, cfg, store.NewClient(cfg, region), r.Tags}, "bucket", names.Bucket},
		{repository{names.Repository, r.Account, region, ecr.NewFromConfig(cfg, func(o *ecr.Options) { o.Region = region }), cfg, r.Tags}, "repository", names.Repository},
	} {
		have, err := c.read(ctx)
		if err != nil {
			return fmt.Errorf("reading %s %s in %s: %w", c.typeName, c.name, region, err)
		}
		step := Step{Action: Keep, Type: c.typeName, Name: c.name, Region: region}
		create := func(ctx context.Context) error {
			warnings, err := c.create(ctx)
			p.Warnings = append(p.Warnings, warnings...)
			return err
		}
		switch {
		case !have.exists && r.Destroy:
			continue
		case !have.exists:
			step.Action = Create
			step.apply = create
		case have.unfinished && !r.Destroy:
			step.Action = Update
			step.apply = create
			step.Details = []string{"an earlier command did not finish configuring it"}
		case !have.ours:
			step.Details = []string{"slipway onboard did not create it, and leaves it as it is"}
		case r.Destroy && !have.empty && !r.DeleteAssets:
			step.Details = []string{"it contains assets that deployed stacks may need; --delete-assets deletes it with them"}
		case r.Destroy:
			step.Action, step.apply = Delete, func(ctx context.Context) error { return c.delete(ctx, r.DeleteAssets) }
			if !have.empty {
				step.Details = []string{"the assets in it are deleted too"}
			}
		}
		p.Steps = append(p.Steps, step)
	}
	return nil
}

type bucket struct {
	storage.Bucket
	cfg    aws.Config
	client *s3.Client
	tags   map[string]string
}

func (b bucket) read(ctx context.Context) (found, error) {
	region, err := store.BucketRegion(ctx, b.client, b.Name, b.Account)
	var response *smithyhttp.ResponseError
	switch {
	case errors.As(err, &response) && response.HTTPStatusCode() == http.StatusNotFound:
		return found{}, nil
	case response != nil && response.HTTPStatusCode() == http.StatusForbidden:
		if denied := storage.DeniedByOrganization(ctx, b.client, b.Name); denied != nil {
			return found{}, denied
		}
		return found{}, problem("bucket_unusable", "bucket "+b.Name+" exists and can't be used",
			"it belongs to another account, or your credentials lack s3:ListBucket on it",
			"If another account owns the name, give your app another qualifier (@aws-cdk/core:bootstrapQualifier) and pass it with --qualifier.")
	case err != nil:
		return found{}, err
	case region != b.Region:
		return found{exists: true}, nil
	}
	var tags []s3types.Tag
	out, err := b.client.GetBucketTagging(ctx, &s3.GetBucketTaggingInput{Bucket: &b.Name, ExpectedBucketOwner: &b.Account})
	if err == nil {
		tags = out.TagSet
	} else if awscall.Code(err) != "NoSuchTagSet" {
		return found{}, err
	}
	objects, err := b.client.ListObjectsV2(ctx, &s3.ListObjectsV2Input{Bucket: &b.Name, ExpectedBucketOwner: &b.Account, MaxKeys: aws.Int32(1)})
	if err != nil {
		return found{}, err
	}
	empty := len(objects.Contents) == 0
	// Onboarding adds its own tag as the last step, so a bucket that an interrupted command left behind lacks that tag. Such a bucket is
	// recognized by being empty and having no tags but the requested ones. A bucket that CloudFormation created does not match, because it
	// has CloudFormation's tags.
	otherTags := slices.ContainsFunc(tags, func(t s3types.Tag) bool {
		value, requested := b.tags[aws.ToString(t.Key)]
		return !requested || value != aws.ToString(t.Value)
	})
	return found{
		exists: true, empty: empty, unfinished: empty && !otherTags,
		ours: slices.ContainsFunc(tags, func(t s3types.Tag) bool { return aws.ToString(t.Key) == tagKey && aws.ToString(t.Value) == tagValue }),
	}, nil
}

func (b bucket) create(ctx context.Context) (diag.Diagnostics, error) {
	p, err := storage.Bucket{Name: b.Name, Region: b.Region, Account: b.Account, Tags: b.tags, FinalTags: ownTags(b.tags), AbortsUploads: true}.Plan(ctx, b.cfg)
	if err != nil {
		return nil, err
	}
	return p.Apply(ctx)
}

func (b bucket) delete(ctx context.Context, withAssets bool) error {
	if withAssets {
		return b.Remove(ctx, b.cfg)
	}
	_, err := b.client.DeleteBucket(ctx, &s3.DeleteBucketInput{Bucket: &b.Name, ExpectedBucketOwner: &b.Account})
	return err
}

type repository struct {
	name, account, region string
	client                *ecr.Client
	cfg                   aws.Config
	tags                  map[string]string
}

func (r repository) read(ctx context.Context) (found, error) {
	out, err := r.client.DescribeRepositories(ctx, &ecr.DescribeRepositoriesInput{RepositoryNames: []string{r.name}})
	if awscall.Code(err) == "RepositoryNotFoundException" || err == nil && len(out.Repositories) == 0 {
		return found{}, nil
	}
	if err != nil {
		return found{}, err
	}
	tags, err := r.client.ListTagsForResource(ctx, &ecr.ListTagsForResourceInput{ResourceArn: out.Repositories[0].RepositoryArn})
	if err != nil {
		return found{}, err
	}
	if !slices.ContainsFunc(tags.Tags, func(t ecrtypes.Tag) bool { return aws.ToString(t.Key) == tagKey && aws.ToString(t.Value) == tagValue }) {
		return found{exists: true}, nil
	}
	images, err := r.client.ListImages(ctx, &ecr.ListImagesInput{RepositoryName: &r.name, MaxResults: aws.Int32(1)})
	if err != nil {
		return found{}, err
	}
	have := found{exists: true, ours: true, empty: len(images.ImageIds) == 0}
	_, err = r.client.GetRepositoryPolicy(ctx, &ecr.GetRepositoryPolicyInput{RepositoryName: &r.name})
	if have.unfinished = awscall.Code(err) == "RepositoryPolicyNotFoundException"; have.unfinished {
		err = nil
	}
	return have, err
}

func (r repository) create(ctx context.Context) (diag.Diagnostics, error) {
	p, err := storage.Repository{Name: r.name, Region: r.region, Account: r.account, Tags: ownTags(r.tags)}.Plan(ctx, r.cfg)
	if err != nil {
		return nil, err
	}
	return p.Apply(ctx)
}

func (r repository) delete(ctx context.Context, withAssets bool) error {
	_, err := r.client.DeleteRepository(ctx, &ecr.DeleteRepositoryInput{RepositoryName: &r.name, Force: withAssets})
	return err
}
