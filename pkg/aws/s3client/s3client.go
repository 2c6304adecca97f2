// Package s3client builds every S3 client, so that all of them address buckets and sign URLs in the same way. A test in
// internal/tools/style checks that no other code builds one.
package s3client

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/aws/connections"
)

// New returns a client for buckets in the region of cfg. With a custom endpoint, such as an emulator, the client uses path-style
// addressing, because the host has no bucket subdomains. Code that uploads objects should call NewClient of pkg/store/objectstore/s3store, which adds
// the encryption header where a policy demands it.
func New(cfg aws.Config, options ...func(*s3.Options)) *s3.Client {
	common := func(o *s3.Options) {
		o.UsePathStyle = o.BaseEndpoint != nil || cfg.BaseEndpoint != nil
		// Don't log a missing checksum, because objects that other tools wrote may not have one.
		o.DisableLogOutputChecksumValidationSkipped = true
	}
	return s3.NewFromConfig(cfg, slices.Insert(slices.Clip(options), 0, common)...)
}

// Presigner returns a client that presigns URLs with the settings of client. A URL is valid for the given time by AWS's clock, even if
// this machine's clock is wrong.
func Presigner(client *s3.Client, validity time.Duration, options ...func(*s3.Options)) *s3.PresignClient {
	return s3.NewPresignClient(client, func(o *s3.PresignOptions) {
		o.Expires = validity
		o.ClientOptions = options
		// Unlike other services, S3 does not escape the path a second time.
		o.Presigner = correctedSigner{v4.NewSigner(func(o *v4.SignerOptions) { o.DisableURIPathEscaping = true })}
	})
}

// correctedSigner signs with AWS's time. The SDK corrects the time of the requests that it sends, but not that of presigned URLs.
type correctedSigner struct{ signer *v4.Signer }

// PresignHTTP implements s3.HTTPPresignerV4.
func (s correctedSigner) PresignHTTP(ctx context.Context, keys aws.Credentials, r *http.Request, payloadHash, service, region string, _ time.Time,
	options ...func(*v4.SignerOptions),
) (string, http.Header, error) {
	return s.signer.PresignHTTP(ctx, keys, r, payloadHash, service, region, connections.SigningTime(ctx), options...)
}
