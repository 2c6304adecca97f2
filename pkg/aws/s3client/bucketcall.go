package s3client

import (
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
)

// This file has what S3 requires of everybody who creates and configures a bucket. The provider for buckets uses it, and so do
// the commands that set up Slipway's own storage.

// CreateBucket creates a bucket in the region of the client. The tags are part of the request, because policies that require tags check the
// condition key aws:RequestTag.
func CreateBucket(ctx context.Context, client *s3.Client, in s3.CreateBucketInput, tags []types.Tag) error {
	configuration := types.CreateBucketConfiguration{Tags: tags}
	if region := client.Options().Region; region != "us-east-1" { // us-east-1 is the default, and S3 rejects it as a location constraint.
		configuration.LocationConstraint = types.BucketLocationConstraint(region)
	}
	if configuration.LocationConstraint != "" || len(tags) > 0 {
		in.CreateBucketConfiguration = &configuration
	}
	if strings.HasSuffix(aws.ToString(in.Bucket), "-an") { // S3 reserves that suffix for the namespace of an account and a region.
		in.BucketNamespace = types.BucketNamespaceAccountRegional
	}
	_, err := client.CreateBucket(ctx, &in)
	return err
}

// BucketBusy reports whether S3 has rejected a request because an earlier change of the bucket is still in progress. That happens to the
// settings of a new bucket even if they are sent one after another (hashicorp/terraform-provider-aws#7628).
func BucketBusy(err error) bool { return awscall.Code(err) == "OperationAborted" }
