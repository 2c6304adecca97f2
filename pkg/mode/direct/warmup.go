package direct

import (
	"context"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

const (
	// warmConnections is about how many requests a small deploy sends to the state bucket at once. Each needs a connection of its own.
	warmConnections = 20
	// warmEvery is the interval between the requests that keep the connections to S3 open. S3 closes idle connections.
	warmEvery = 5 * time.Second
	// warmRounds is the maximum number of times that Slipway sends a round of requests to keep its S3 connections open before a deploy.
	warmRounds = 12
	// markerEvery is the interval between the reads of the asset storage's marker. The engine's store caches each for two seconds.
	markerEvery = time.Second
)

// warmUp implements plane.Capabilities.WarmUp. It opens connections to S3 in advance, because opening a connection during the deploy would
// cost two round trips. It does not prefetch the state. The deploy would have to check that the copy is still current, and that check takes
// as long as reading the state.
func (p *Plane) warmUp(ctx context.Context) error {
	if _, err := p.bucket.Found(ctx); err != nil && ctx.Err() == nil {
		return err
	}
	// Errors are ignored here. If an error affects the deploy, the deploy reports it.
	for range warmRounds {
		var requests sync.WaitGroup
		for range warmConnections {
			requests.Go(func() { _, _ = p.bucket.Head(ctx, layout.StorageMarker.Key(p.Region)) })
		}
		if p.OwnStorage && p.Role == nil && p.Roles[p.Account] == "" {
			requests.Go(func() { p.findAssetBucket(ctx) })
		}
		requests.Wait()
		if p.keepMarkerCached(ctx) != nil {
			break
		}
	}
	return nil
}

// keepMarkerCached waits for warmEvery, and meanwhile reads the marker of the asset storage. A template's key depends on that marker, so
// a deploy that has it can look for its templates while it reads the state. The error is that of ctx.
func (p *Plane) keepMarkerCached(ctx context.Context) error {
	for range warmEvery / markerEvery {
		if p.OwnStorage {
			_, _ = assetstore.Read(objectstore.Fresh(ctx), p.Engine.Objects, p.Region)
		}
		if err := p.Clock.Sleep(ctx, markerEvery); err != nil {
			return err
		}
	}
	return nil
}

// findAssetBucket looks for the region's asset bucket with the caller's credentials.
func (p *Plane) findAssetBucket(ctx context.Context) {
	if own, err := assetstore.Read(ctx, p.bucket, p.Region); err == nil && own.Bucket != "" {
		ctx = acting.With(ctx, acting.Acting{Stack: addrs.StackRef{Account: p.Account, Region: p.Region}})
		_ = p.Engine.AssetTargets.CheckTarget(ctx, asset.Target{Account: p.Account, Region: p.Region, Bucket: own.Bucket})
	}
}
