package storage

import (
	"context"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// Remove empties and deletes an unversioned bucket. It succeeds if the bucket does not exist.
func (b Bucket) Remove(ctx context.Context, cfg aws.Config) error {
	client := s3store.NewClient(cfg, b.Region)
	s := &s3store.Store{Client: client, Bucket: b.Name, Owner: b.Account}
	_, err := client.HeadBucket(ctx, &s3.HeadBucketInput{Bucket: &b.Name, ExpectedBucketOwner: &b.Account})
	if c := awscall.Code(err); c == "NotFound" || c == "NoSuchBucket" {
		return nil
	}
	if err == nil {
		infos, listErr := s.List(ctx, "", objectstore.Bounds{})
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
