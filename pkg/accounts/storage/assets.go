package storage

import (
	"context"
	"net/http"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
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

// AssetPlans has what a region's asset storage needs.
type AssetPlans struct {
	Names assetstore.Storage
	// Marked is true if the state bucket has the marker file that records the names. No plan writes that file.
	Marked bool
	// Plans are those of the bucket and the repository.
	Plans []*Plan
}

// Plan reads the configuration of the asset bucket and the image repository, and returns the changes that they need.
func (a Assets) Plan(ctx context.Context, cfg aws.Config) (found AssetPlans, err error) {
	if a.Objects != nil {
		if found.Names, err = assetstore.Read(ctx, a.Objects, a.Region); err != nil {
			return found, err
		}
	}

	found.Marked = found.Names != assetstore.Storage{}
	if !found.Marked {
		found.Names = assetstore.OwnNames(a.Account, a.Region)
	}

	type planner func(context.Context, aws.Config) (*Plan, error)

	bucket := Bucket{Name: found.Names.Bucket, Region: a.Region, Account: a.Account, Tags: a.Tags, AbortsUploads: true}
	repository := Repository{Name: found.Names.Repository, Region: a.Region, Account: a.Account, Tags: a.Tags}

	plans, err := parallel.Map([]planner{bucket.Plan, repository.optionalPlan}, func(read planner) (*Plan, error) {
		p, err := read(ctx, cfg)
		if found.Marked && (awscall.Status(err) == http.StatusForbidden || err == nil && p.Unknown) {
			// Access was denied. That is harmless, because the marker file records that the storage is already set up.
			return nil, nil
		}

		return p, err
	})
	found.Plans = slices.DeleteFunc(plans, func(p *Plan) bool { return p == nil })

	return found, err
}
