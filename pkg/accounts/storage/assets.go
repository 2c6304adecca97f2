package storage

import (
	"context"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Assets describes Slipway's own asset bucket and image repository for one region. They are in the same account as the state bucket.
type Assets struct {
	Account, Region string
	Tags            map[string]string
	// Objects is the state bucket. A marker file in that bucket records the names of the asset bucket and the image repository.
	// It is nil if the state bucket does not exist yet.
	Objects objectstore.Store
}

// Prepare computes a Plan for the asset bucket and another for the image repository, and passes each to apply. It returns the names of the
// bucket and the repository. The result marked is true if the state bucket already has the marker file that records these names. Prepare
// does not write that file.
func (a Assets) Prepare(ctx context.Context, cfg aws.Config, apply func(*Plan) error) (names assetstore.Storage, marked bool, err error) {
	if a.Objects != nil {
		if names, err = assetstore.Read(ctx, a.Objects, a.Region); err != nil {
			return names, false, err
		}
	}
	marked = names != assetstore.Storage{}
	if !marked {
		names = assetstore.OwnNames(a.Account, a.Region)
	}
	bucket := Bucket{Name: names.Bucket, Region: a.Region, Account: a.Account, Tags: a.Tags, AbortsUploads: true}
	repository := Repository{Name: names.Repository, Region: a.Region, Account: a.Account, Tags: a.Tags}
	for _, read := range []func(context.Context, aws.Config) (*Plan, error){bucket.Plan, repository.optionalPlan} {
		p, err := read(ctx, cfg)
		if marked && (awscall.Status(err) == http.StatusForbidden || err == nil && p.Unknown) {
			// Access was denied. That is harmless, because a marker file in the state bucket records that the storage is already set up.
			continue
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
