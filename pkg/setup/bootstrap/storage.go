package bootstrap

import (
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/accounts/storage"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// MakeStorage creates the asset storage of a region, in the same way as cdkd's bootstrap command. It creates a bucket and a repository
// with immutable tags. It then records both names in a marker file in the state bucket. It does not change an existing bucket or
// repository, and is idempotent.
func MakeStorage(ctx context.Context, cfg aws.Config, objects objectstore.Store, account, region string, now time.Time) (assetstore.Storage, error) {
	names, marked, err := storage.Assets{Account: account, Region: region, Objects: objects}.Prepare(ctx, cfg, func(p *storage.Plan) error {
		if !p.New {
			return nil
		}
		_, err := p.Apply(ctx)
		return err
	})
	if err != nil || marked {
		return names, err
	}
	return assetstore.Write(ctx, objects, region, names, now)
}
