// Package s3bucket provisions buckets and their policies through the API of Amazon S3.
package s3bucket

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/s3client"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type call = sdk.Call[*s3.Client]

// Service returns the service's resource types.
func Service() sdk.Set {
	return sdk.Service[*s3.Client]{
		Name:   "s3",
		New:    func(cfg aws.Config) *s3.Client { return s3client.New(cfg) },
		Errors: errorKinds,
		Kinds:  []sdk.Kind[*s3.Client]{bucket(), bucketPolicy()},
	}
}

// errorKinds classifies the service's own error codes.
// https://docs.aws.amazon.com/AmazonS3/latest/API/ErrorResponses.html
var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindNotFound:            "NoSuchBucket",
	provider.KindAlreadyExists:       "BucketAlreadyExists BucketAlreadyOwnedByYou",
	provider.KindDependencyViolation: "BucketHasAccessPointsAttached",
	provider.KindInvalid: "InvalidArgument InvalidBucketName InvalidBucketState InvalidBucketAclWithObjectOwnership " +
		"InvalidBucketAclWithBlockPublicAccessError AccessControlListNotSupported MalformedXML MalformedPolicy InvalidTag",
})

// absent returns nil if err has one of the codes, which mean that a configuration does not exist. Otherwise it returns err.
func absent(err error, codes ...string) error {
	for _, c := range codes {
		if awscall.Code(err) == c {
			return nil
		}
	}
	return err
}

// busy wraps a function that changes a bucket, so that its error OperationAborted is reported as a conflict with a concurrent change. That
// can't be the general rule, because S3 returns the same error code for a bucket name that can't be reused yet.
func busy(put func(ctx context.Context, c *call) error) func(ctx context.Context, c *call) error {
	return func(ctx context.Context, c *call) error {
		err := put(ctx, c)
		if s3client.BucketBusy(err) {
			return &provider.Error{Kind: provider.KindConflict, Code: "OperationAborted", Message: "another change of the bucket is under way", Err: err}
		}
		return err
	}
}

func tag(k, v *string) types.Tag      { return types.Tag{Key: k, Value: v} }
func pair(t types.Tag) (k, v *string) { return t.Key, t.Value }
