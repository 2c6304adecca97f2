package storage

import (
	"context"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/internal/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/assetstore"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
)

// Assets is Slipway's own asset storage of one region, in the account of the state bucket.
type Assets struct {
	Account, Region string
	Tags            map[string]string
	// Objects is the state bucket. A marker file in that bucket records the names of the asset bucket and the image repository.
	Objects objectstore.Store
}

// Prepare passes the plans for the bucket and the repository to the apply callback, and returns the names of both resources. It does not
// write the marker file.
func (a Assets) Prepare(ctx context.Context, cfg aws.Config, apply func(*Plan) error) (names assetstore.Storage, marked bool, err error) {
	names, err = assetstore.Read(ctx, a.Objects, a.Region)
	if err != nil {
		return names, false, err
	}
	marked = names != assetstore.Storage{}
	if !marked {
		names = assetstore.OwnNames(a.Account, a.Region)
	}
	bucket := Bucket{Name: names.Bucket, Region: a.Region, Account: a.Account, Tags: a.Tags}
	repository := Repository{Name: names.Repository, Region: a.Region, Account: a.Account, Tags: a.Tags}
	for _, read := range []func(context.Context, aws.Config) (*Plan, error){bucket.Plan, repository.Plan} {
		p, err := read(ctx, cfg)
		if marked && (awscall.Status(err) == http.StatusForbidden || err == nil && p.Unknown) {
			continue // The storage was fully set up earlier, so an upgrade does not need to access it.
		}
		if err == nil {
			err = apply(p)
		}
		if err != nil {
			return names, marked, err
		}
	}
	return names, marked, nil
}
