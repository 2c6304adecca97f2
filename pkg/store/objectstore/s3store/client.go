package s3store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/pkg/aws/s3client"
)

// NewClient returns a client for buckets in the given region, or in the region of cfg if region is "". The client's uploads satisfy
// policies that require the server-side encryption header.
//
// Checksums stay at the SDK's default, which sends a CRC and checks the one that comes back. With a custom endpoint, such as an emulator,
// the client uses path-style addressing, because the host has no bucket subdomains.
func NewClient(cfg aws.Config, region string) *sdk.Client {
	e := &encryption{}
	e.client = s3client.New(cfg, func(o *sdk.Options) {
		o.APIOptions = append(slices.Clip(o.APIOptions), e.register)
		if region != "" {
			o.Region = region
		}
		if c, ok := o.HTTPClient.(*awshttp.BuildableClient); ok {
			// By default the SDK keeps only ten idle connections. A deploy's concurrent operations use more, and each new connection costs
			// round trips.
			o.HTTPClient = c.WithTransportOptions(func(t *http.Transport) { t.MaxIdleConnsPerHost = t.MaxIdleConns })
		}
	})
	return e.client
}

// BucketRegion returns the region of a bucket. It works with a client for any region, because S3 reports the bucket's region even in a
// redirect (https://docs.aws.amazon.com/AmazonS3/latest/API/API_HeadBucket.html). owner may be empty.
func BucketRegion(ctx context.Context, client API, bucket, owner string) (string, error) {
	in := &sdk.HeadBucketInput{Bucket: &bucket}
	if owner != "" {
		in.ExpectedBucketOwner = &owner
	}
	var requested string
	out, err := client.HeadBucket(ctx, in, func(o *sdk.Options) { requested = o.Region })
	if err == nil {
		// Some other implementations of S3 don't name the region. Success shows that the client's region works.
		return cmp.Or(aws.ToString(out.BucketRegion), requested), nil
	}
	// Where an opt-in region is involved, S3 reports the wrong region with 400 (aws/aws-cli#9113).
	if response, ok := errors.AsType[*smithyhttp.ResponseError](err); ok && slices.Contains([]int{http.StatusMovedPermanently, http.StatusBadRequest}, response.HTTPStatusCode()) {
		if region := response.Response.Header.Get("X-Amz-Bucket-Region"); region != "" {
			return region, nil
		}
	}
	return "", fmt.Errorf("finding the region of bucket %s: %w", bucket, err)
}
