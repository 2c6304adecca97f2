package installer

import (
	"context"
	"errors"
	"net/http"

	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// Missing has the parts of an account's set-up for --direct that don't exist.
type Missing struct {
	StateBucket, Assets bool
	// denial is the error of a denied lookup of the asset storage. Assets is then false, because the storage may exist.
	denial error
}

// FindMissing returns what --direct is known to lack in an account. The storage of cdk bootstrap is enough for assets.
func FindMissing(ctx context.Context, target Target) (missing Missing, _ error) {
	bucket, err := target.findStateBucket(ctx)
	missing.StateBucket = errors.Is(err, statebucket.ErrNone)
	if err != nil && !missing.StateBucket {
		return missing, err
	}

	if target.CDKStorage {
		return missing, nil
	}
	if missing.StateBucket {
		missing.Assets = true
		return missing, nil
	}

	missing.Assets, err = lacksAssetStorage(ctx, target, bucket)
	if unlessDenied(err) == nil { // After any other error, the deploy reports storage that is missing.
		missing.denial = err
	}
	return missing, nil
}

// lacksAssetStorage reports whether AWS confirms that the region has neither Slipway's asset storage nor that of cdk bootstrap.
func lacksAssetStorage(ctx context.Context, target Target, bucket statebucket.Found) (bool, error) {
	cfg := target.Config
	if own, err := assetstore.Read(ctx, target.objects(bucket), cfg.Region); err != nil || own.Bucket != "" {
		return false, err
	}
	ofCDK := assetstore.CDKNames(assetstore.DefaultQualifier, bucket.Owner, cfg.Region)
	_, err := s3store.BucketRegion(ctx, s3store.NewClient(cfg, ""), ofCDK.Bucket, bucket.Owner)
	if awscall.Status(err) == http.StatusNotFound {
		return true, nil
	}
	return false, err
}
