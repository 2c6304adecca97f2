package custom

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/connections"
	"github.com/slipway-cdk/slipway/pkg/aws/s3client"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	s3store "github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// urlValidity is the lifetime of the presigned URL to which a handler uploads its response. It is twice the maximum ServiceTimeout. The
// URL also stops working when the signing credentials expire.
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/using-presigned-url.html
const urlValidity = 2 * time.Hour

// Bucket stores the responses of handlers in S3. The client must be for the bucket's region, because a URL is signed for one region.
type Bucket struct {
	Client *s3.Client
	Name   string
	// Owner is the account that the bucket must belong to.
	Owner string
	// Signer provides the credentials that sign URLs, and is called for each URL. Nil means the client's credentials. A URL has the
	// permissions of the signing credentials, and expires when they expire.
	Signer aws.CredentialsProvider
	// Clock is used to compute when a URL expires. Nil means the real clock.
	Clock clock.Clock
}

var _ Responses = (*Bucket)(nil)

// URL implements Responses.
func (b *Bucket) URL(ctx context.Context, key string) (url string, until time.Time, err error) {
	signer := b.Signer
	if signer == nil {
		signer = b.Client.Options().Credentials
	}
	if signer == nil {
		return "", time.Time{}, errors.New("presigning a response: there are no AWS credentials")
	}
	signing, err := signer.Retrieve(awscall.Presigning(ctx))
	if err != nil {
		return "", time.Time{}, fmt.Errorf("getting the credentials that sign a response's URL: %w", err)
	}
	presign := s3client.Presigner(b.Client, urlValidity, func(o *s3.Options) {
		// By default, the URL would require a checksum of the payload. The payload is not known here, because the handler writes it.
		o.RequestChecksumCalculation = aws.RequestChecksumCalculationWhenRequired
		o.Credentials = aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) { return signing, nil })
	})
	// Content-Type is not signed, because handlers omit it or send an empty one.
	out, err := presign.PresignPutObject(ctx, &s3.PutObjectInput{Bucket: aws.String(b.Name), Key: aws.String(key)})
	if err != nil {
		return "", time.Time{}, fmt.Errorf("presigning a response: %w", err)
	}
	clk := b.Clock
	if clk == nil {
		clk = clock.Real{}
	}
	until = clk.Now().Add(urlValidity)
	if expiry := connections.Expiry(b.Client.Options().HTTPClient, signing); signing.CanExpire && expiry.Before(until) {
		until = expiry
	}
	return out.URL, until, nil
}

// Get implements Responses. It reads one byte more than the limit, so that an oversized response is detected.
func (b *Bucket) Get(ctx context.Context, key string) ([]byte, bool, error) {
	out, err := b.Client.GetObject(ctx, &s3.GetObjectInput{
		Bucket: aws.String(b.Name), Key: aws.String(key), ExpectedBucketOwner: b.owner(),
	})
	if err != nil {
		var missing *types.NoSuchKey
		var api smithy.APIError
		if errors.As(err, &missing) || errors.As(err, &api) && api.ErrorCode() == "NotFound" {
			return nil, false, nil
		}
		return nil, false, fmt.Errorf("reading a response: %w", err)
	}
	defer out.Body.Close()
	body, err := io.ReadAll(io.LimitReader(out.Body, maxResponse+1))
	if err != nil {
		return nil, false, fmt.Errorf("reading a response: %w", err)
	}
	return body, true, nil
}

// Delete implements Responses. It deletes all versions of the response object. If that fails, it falls back to a plain DeleteObject and
// returns the original error.
func (b *Bucket) Delete(ctx context.Context, key string) error {
	store := &s3store.Store{Client: b.Client, Bucket: b.Name, Owner: b.Owner, Clock: b.Clock}
	failure := objectstore.EraseVersions(ctx, store, key)
	if failure == nil {
		return nil
	}
	if err := store.Delete(ctx, key, objectstore.Condition{}); err != nil {
		return fmt.Errorf("deleting a response: %w", err)
	}
	return failure
}

func (b *Bucket) owner() *string {
	if b.Owner == "" {
		return nil
	}
	return aws.String(b.Owner)
}
