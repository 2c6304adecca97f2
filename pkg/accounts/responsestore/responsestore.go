// Package responsestore chooses the bucket to which the handler of a custom resource uploads its response.
//
// A handler in an isolated subnet reaches S3 through a gateway endpoint, which serves only its own region
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/vpc-interface-endpoints.html). A stack outside the state bucket's region
// therefore uses the response bucket of its own region, which bootstrap creates. If that bucket is missing or access is denied, the stack
// uses the state bucket.
//
// The choice is not stored. Another process may read the response, and the bucket may have been created in between, so a read looks in both.
package responsestore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/accounts/storage"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/s3client"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/providers/custom"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// probeKey is the key of the empty object with which access to a response bucket is tested.
const probeKey = layout.ResponsesPrefix + "access-check"

// Store has the responses for the stack that the context names. It is safe for concurrent use.
type Store struct {
	// Config has credentials of the account that owns the state bucket.
	Config aws.Config
	// StateBucket returns the responses in the state bucket. A response bucket has the same owner and signer.
	StateBucket func(context.Context) (*custom.Bucket, error)
}

var _ custom.Responses = Store{}

// buckets returns the state bucket, and the response bucket of the stack's region. regional is nil in the state bucket's region.
func (s Store) buckets(ctx context.Context) (home, regional *custom.Bucket, err error) {
	home, err = s.StateBucket(ctx)
	region := acting.Of(ctx).Stack.Region
	if err != nil || region == "" || region == home.Client.Options().Region {
		return home, nil, err
	}
	regional = new(*home)
	regional.Name = storage.ResponseBucketName(home.Owner, region)
	regional.Client = s3store.NewClient(s.Config, region)
	return home, regional, nil
}

// URL implements custom.Responses.
func (s Store) URL(ctx context.Context, key string) (string, time.Time, error) {
	home, regional, err := s.buckets(ctx)
	if err != nil {
		return "", time.Time{}, err
	}
	if regional != nil {
		switch err := s.checkAccess(ctx, regional); {
		case err == nil:
			return regional.URL(ctx, key)
		case !awscall.Rejected(err):
			return "", time.Time{}, err
		}
	}
	return home.URL(ctx, key)
}

// checkAccess tests that a response can be read from a bucket, and that the signer can write one. Signing a URL tests neither, and a
// handler whose upload is denied makes the deploy wait for an hour.
func (s Store) checkAccess(ctx context.Context, b *custom.Bucket) error {
	if _, _, err := b.Get(ctx, probeKey); err != nil {
		return err
	}
	// Like a handler, this client does not add the encryption header when a policy demands it.
	client := s3client.New(s.Config, func(o *sdk.Options) {
		o.Region = b.Client.Options().Region
		if b.Signer != nil {
			o.Credentials = b.Signer
		}
	})
	if _, err := client.PutObject(ctx, &sdk.PutObjectInput{Bucket: &b.Name, Key: new(probeKey), ExpectedBucketOwner: &b.Owner}); err != nil {
		return fmt.Errorf("writing to bucket %s: %w", b.Name, err)
	}
	return nil
}

// Get implements custom.Responses.
func (s Store) Get(ctx context.Context, key string) ([]byte, bool, error) {
	home, regional, err := s.buckets(ctx)
	if err != nil {
		return nil, false, err
	}
	if body, there, err := lookIn(ctx, regional, key); there || err != nil {
		return body, there, err
	}
	return home.Get(ctx, key)
}

// Delete implements custom.Responses.
func (s Store) Delete(ctx context.Context, key string) error {
	home, regional, err := s.buckets(ctx)
	if err != nil {
		return err
	}
	_, there, err := lookIn(ctx, regional, key)
	if there {
		err = regional.Delete(ctx, key)
	}
	return errors.Join(err, home.Delete(ctx, key))
}

// lookIn reads a response from a response bucket, which may be nil. A bucket that is missing or denies access has no response, because no
// handler gets its URL.
func lookIn(ctx context.Context, regional *custom.Bucket, key string) (body []byte, there bool, err error) {
	if regional == nil {
		return nil, false, nil
	}
	body, there, err = regional.Get(ctx, key)
	if awscall.Rejected(err) {
		return nil, false, nil
	}
	return body, there, err
}

// CheckRegion returns a warning if the stack's handlers have to respond to a bucket in another region, and otherwise nil. It only reads.
func (s Store) CheckRegion(ctx context.Context) *diag.Diagnostic {
	home, regional, err := s.buckets(ctx)
	if err != nil || regional == nil {
		return nil // The plan itself fails without the state bucket.
	}
	_, _, err = regional.Get(ctx, probeKey)
	if !awscall.Rejected(err) {
		return nil
	}
	region := regional.Client.Options().Region
	d := &diag.Diagnostic{
		Severity: diag.Warning, Code: "response_region", Summary: "a handler in a VPC can respond only if it reaches S3 in " + home.Client.Options().Region,
		Detail: "a gateway endpoint serves only " + region + ", and the response bucket " + regional.Name,
	}
	if awscall.Code(err) == "NoSuchBucket" {
		d.Detail += " does not exist"
		bootstrap := diag.Slipway("bootstrap").Flags("--direct", "--assets=false").Option("--region", region)
		*d = d.WithNext("Unless its subnets have a route to the internet, run ", bootstrap, " in account ", home.Owner, ".")
		return d
	}
	d.Detail += " can't be read: " + awscall.Code(err)
	d.Next = "Unless its subnets have a route to the internet, enable " + region + " in account " + home.Owner +
		", and allow s3:ListBucket, s3:GetObject, s3:PutObject and s3:DeleteObject on that bucket."
	return d
}
