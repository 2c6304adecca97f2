package storage

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/s3client"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	store "github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// Bucket is the desired configuration of a bucket: private, encrypted, and accessible only over TLS and from its own account.
type Bucket struct {
	Name, Region, Account string
	// Tags are applied only when the bucket is created.
	Tags map[string]string
	// FinalTags, if set, replace the bucket's tags after all settings are applied. They can mark a bucket as complete.
	FinalTags map[string]string
	Versioned bool
	// Prefixes are the key prefixes that Slipway writes to. If the list is empty, Slipway uses the whole bucket, as it does with an asset
	// bucket.
	Prefixes []string
	// Expires lists the key prefixes whose objects expire.
	Expires []string
	// Days is the number of days after which the objects under the prefixes in Expires are deleted.
	Days int32
	// RunDays is how many days the files that record Slipway's runs are kept. It takes effect only if it is greater than Days, or is
	// Forever.
	RunDays int32
	// AbortsUploads gives a new bucket a lifecycle rule for incomplete multipart uploads. It excludes Expires.
	AbortsUploads bool
	// Clock times the retries. Nil means the real clock.
	Clock clock.Clock
}

// Forever is the value of Bucket.RunDays that keeps the files of runs indefinitely.
const Forever = -1

// StateBucket returns the configuration of a state bucket. prefix is the value of --state-prefix, or "".
func StateBucket(name, region, account, prefix string) Bucket {
	return Bucket{
		Name: name, Region: region, Account: account, Versioned: true, Expires: layout.StateBucket.ExpiringPrefixes(), Days: 90,
		Prefixes: []string{
			strings.TrimSuffix(cmp.Or(prefix, layout.DefaultPrefix), "/") + "/",
			layout.SlipwayPrefix, layout.ResponsesPrefix, layout.MarkerPrefix, layout.Registry.Prefix(),
		},
	}
}

// bucketClient reads and writes the settings of one bucket.
type bucketClient struct {
	Bucket
	*s3.Client
	isNew bool
}

// Plan reads the bucket's configuration and returns the changes that it needs, without applying them.
func (b Bucket) Plan(ctx context.Context, cfg aws.Config) (*Plan, error) {
	c := bucketClient{Bucket: b, Client: store.NewClient(cfg, b.Region)}
	_, err := c.HeadBucket(ctx, &s3.HeadBucketInput{Bucket: &b.Name, ExpectedBucketOwner: &b.Account})
	c.isNew = awscall.Status(err) == http.StatusNotFound
	if awscall.Status(err) == http.StatusForbidden {
		err = cmp.Or(DeniedByOrganization(ctx, c.Client, b.Name), err)
	}
	if err != nil && !c.isNew {
		return nil, fmt.Errorf("looking for bucket %s: %w", b.Name, err)
	}
	p := &Plan{
		Resource: "bucket " + b.Name, New: c.isNew, create: c.create,
		settings:  []setting{c.publicAccess, c.policy, c.encryption, c.versioning, c.lifecycle, c.incompleteUploads},
		transient: c.transient, clock: cmp.Or[clock.Clock](b.Clock, clock.Real{}),
	}
	if len(b.FinalTags) > 0 {
		p.finish = c.putFinalTags
	}
	return p, p.read(ctx)
}

// DeniedByOrganization finds out whether a service control policy denies the caller access to a bucket. If so, it returns AWS's error, and
// otherwise nil. It calls ListObjectsV2, because the response to HeadBucket has no error message that would name the cause of a denial.
func DeniedByOrganization(ctx context.Context, client *s3.Client, bucket string) error {
	_, err := client.ListObjectsV2(ctx, &s3.ListObjectsV2Input{Bucket: &bucket, MaxKeys: new(int32(0))})
	if err != nil && strings.Contains(err.Error(), "service control policy") {
		return err
	}
	return nil
}

func (c bucketClient) create(ctx context.Context) error {
	in := s3.CreateBucketInput{Bucket: &c.Name, ObjectOwnership: types.ObjectOwnershipBucketOwnerEnforced}
	err := s3client.CreateBucket(ctx, c.Client, in, BucketTags(c.Tags))
	if awscall.Code(err) == "BucketAlreadyOwnedByYou" { // an earlier attempt created the bucket, but its response was lost
		return nil
	}
	return err
}

// transient reports whether an error will go away by itself. For a short time, S3 may also not find a bucket that it has just created.
func (c bucketClient) transient(err error) bool {
	return s3client.BucketBusy(err) || c.isNew && awscall.Code(err) == "NoSuchBucket"
}

func (c bucketClient) putFinalTags(ctx context.Context) error {
	_, err := c.PutBucketTagging(ctx, &s3.PutBucketTaggingInput{
		Bucket: &c.Name, ExpectedBucketOwner: &c.Account, Tagging: &types.Tagging{TagSet: BucketTags(c.FinalTags)},
	})
	return err
}

// BucketTags converts a map of tags to the S3 API's format.
func BucketTags(tags map[string]string) (list []types.Tag) {
	for _, key := range slices.Sorted(maps.Keys(tags)) {
		list = append(list, types.Tag{Key: &key, Value: new(tags[key])})
	}
	return list
}

func (c bucketClient) publicAccess(ctx context.Context) (*Change, error) {
	all := &types.PublicAccessBlockConfiguration{
		BlockPublicAcls: new(true), BlockPublicPolicy: new(true), IgnorePublicAcls: new(true), RestrictPublicBuckets: new(true),
	}
	change := &Change{Problem: "public access is not fully blocked", Action: "block public access to the whole bucket"}
	switch out, err := c.GetPublicAccessBlock(ctx, &s3.GetPublicAccessBlockInput{Bucket: &c.Name, ExpectedBucketOwner: &c.Account}); {
	case awscall.Denied(err) && c.isNew: // the denial is harmless, because S3 blocks public access to new buckets by default
		return nil, nil
	case awscall.Denied(err):
		change.Problem = "its public access block can't be read without s3:GetBucketPublicAccessBlock"
	case unset(err):
	case err != nil:
		return nil, err
	case reflect.DeepEqual(out.PublicAccessBlockConfiguration, all):
		return nil, nil
	}
	if c.mayHaveOtherObjects(ctx) {
		change.Action += ", unless its other objects must be public"
		return change, nil
	}
	change.write = func(ctx context.Context) error {
		_, err := c.PutPublicAccessBlock(ctx, &s3.PutPublicAccessBlockInput{Bucket: &c.Name, ExpectedBucketOwner: &c.Account, PublicAccessBlockConfiguration: all})
		return err
	}
	return change, nil
}

// mayHaveOtherObjects reports whether the bucket may contain objects outside Slipway's key prefixes. It returns true if it can't tell.
func (c bucketClient) mayHaveOtherObjects(ctx context.Context) bool {
	if c.isNew || len(c.Prefixes) == 0 {
		return false
	}
	top, err := c.ListObjectsV2(ctx, &s3.ListObjectsV2Input{Bucket: &c.Name, ExpectedBucketOwner: &c.Account, Delimiter: new("/")})
	if err != nil || len(top.Contents) > 0 || aws.ToBool(top.IsTruncated) {
		return true
	}
	return slices.ContainsFunc(top.CommonPrefixes, func(p types.CommonPrefix) bool { return !slices.Contains(c.Prefixes, aws.ToString(p.Prefix)) })
}

func (c bucketClient) encryption(ctx context.Context) (*Change, error) {
	switch out, err := c.GetBucketEncryption(ctx, &s3.GetBucketEncryptionInput{Bucket: &c.Name, ExpectedBucketOwner: &c.Account}); {
	case unset(err):
	case err != nil:
		return unreadable("its default encryption", "s3:GetEncryptionConfiguration", err)
	case out.ServerSideEncryptionConfiguration != nil && len(out.ServerSideEncryptionConfiguration.Rules) > 0:
		return nil, nil
	}
	write := func(ctx context.Context) error {
		_, err := c.PutBucketEncryption(ctx, &s3.PutBucketEncryptionInput{
			Bucket: &c.Name, ExpectedBucketOwner: &c.Account,
			ServerSideEncryptionConfiguration: &types.ServerSideEncryptionConfiguration{Rules: []types.ServerSideEncryptionRule{{
				ApplyServerSideEncryptionByDefault: &types.ServerSideEncryptionByDefault{SSEAlgorithm: types.ServerSideEncryptionAes256},
			}}},
		})
		return err
	}
	return &Change{Problem: "it has no default encryption", Action: "encrypt new objects in the whole bucket with S3's key", write: write}, nil
}

func (c bucketClient) versioning(ctx context.Context) (*Change, error) {
	if !c.Versioned {
		return nil, nil
	}
	change := &Change{Problem: "versioning is off, so overwritten state can't be restored", Action: "turn on versioning for the whole bucket"}
	switch out, err := c.GetBucketVersioning(ctx, &s3.GetBucketVersioningInput{Bucket: &c.Name, ExpectedBucketOwner: &c.Account}); {
	case awscall.Denied(err):
		change.Problem = "its versioning can't be read without s3:GetBucketVersioning"
	case unset(err):
	case err != nil:
		return nil, err
	case out.Status == types.BucketVersioningStatusEnabled:
		return nil, nil
	}
	change.write = func(ctx context.Context) error {
		_, err := c.PutBucketVersioning(ctx, &s3.PutBucketVersioningInput{
			Bucket: &c.Name, ExpectedBucketOwner: &c.Account,
			VersioningConfiguration: &types.VersioningConfiguration{Status: types.BucketVersioningStatusEnabled},
		})
		return err
	}
	return change, nil
}

// unset reports whether err means that the requested bucket setting is not configured. S3 uses a different error code for each setting,
// but always the same HTTP status.
func unset(err error) bool { return awscall.Status(err) == http.StatusNotFound }
