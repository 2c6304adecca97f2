package bootstrap

import (
	"context"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/storage"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	store "github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// Bucket is the desired configuration of a bucket: private, encrypted, and accessible only over TLS and from its own account.
type Bucket struct {
	Name, Region, Account string
	// Versioned enables versioning, which the state bucket needs.
	Versioned bool
	// Expires lists the key prefixes whose objects a lifecycle rule deletes.
	Expires []string
	// Days is the age at which the objects under the prefixes in Expires are deleted.
	Days int32
}

// StateBucket returns the configuration of an account's state bucket.
func StateBucket(name, region, account string) Bucket {
	b := storage.StateBucket(name, region, account, "")
	return Bucket{Name: name, Region: region, Account: account, Versioned: b.Versioned, Expires: b.Expires, Days: b.Days}
}

// AssetBucket returns the configuration of the bucket that holds the Lambda function code for all control planes in a region.
func AssetBucket(account, region string) Bucket {
	return Bucket{Name: descriptor.CodeBucket(account, region), Region: region, Account: account}
}

// Make creates the bucket, or adds missing settings to an existing bucket. It does not prompt for confirmation. It preserves existing
// encryption settings, policy statements and lifecycle rules. The result reports whether the bucket was created.
func (b Bucket) Make(ctx context.Context, cfg aws.Config) (made bool, err error) {
	want := storage.Bucket{Name: b.Name, Region: b.Region, Account: b.Account, Versioned: b.Versioned, Expires: b.Expires, Days: b.Days}
	if len(b.Expires) > 0 {
		want.Prefixes = storage.StateBucket(b.Name, b.Region, b.Account, "").Prefixes
	}
	p, err := want.Plan(ctx, cfg)
	if err != nil {
		return false, err
	}
	denied, err := p.Apply(ctx)
	if err == nil && len(denied) > 0 {
		err = denied[0]
	}
	return p.New, err
}

// Remove empties and deletes an unversioned bucket. It succeeds if the bucket does not exist.
func (b Bucket) Remove(ctx context.Context, cfg aws.Config) error {
	client := store.NewClient(cfg, b.Region)
	s := &store.Store{Client: client, Bucket: b.Name, Owner: b.Account}
	_, err := client.HeadBucket(ctx, &s3.HeadBucketInput{Bucket: &b.Name, ExpectedBucketOwner: &b.Account})
	if c := awscall.Code(err); c == "NotFound" || c == "NoSuchBucket" {
		return nil
	}
	if err == nil {
		infos, listErr := s.List(ctx, "")
		err = listErr
		for _, info := range infos {
			if err == nil {
				_, err = client.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &b.Name, Key: &info.Key, ExpectedBucketOwner: &b.Account})
			}
		}
	}
	if err == nil {
		_, err = client.DeleteBucket(ctx, &s3.DeleteBucketInput{Bucket: &b.Name, ExpectedBucketOwner: &b.Account})
	}
	if err != nil {
		return fmt.Errorf("deleting bucket %s: %w", b.Name, err)
	}
	return nil
}
