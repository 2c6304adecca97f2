package image

import (
	"context"
	"errors"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
)

// ErrNoSource is the error of a publisher from WithoutSources.
var ErrNoSource = errors.New("the source was not uploaded")

// Published reports whether every destination of a file or an image has it. It writes nothing. registry may be nil.
func Published(ctx context.Context, bucket asset.Bucket, registry Registry, a assembly.Asset, env asset.Env) (bool, error) {
	_, err := WithoutSources(bucket, registry).Publish(ctx, a, env)
	if _, noStorage := errors.AsType[*asset.MissingTargetError](err); noStorage || errors.Is(err, ErrNoSource) {
		return false, nil
	}
	return err == nil, err
}

// WithoutSources returns a publisher that fails with ErrNoSource where a destination lacks an asset.
func WithoutSources(bucket asset.Bucket, registry Registry) *asset.Publisher {
	to := &asset.Publisher{Bucket: bucket, Source: noSource{}}
	if registry != nil {
		to.Images = &Publisher{Registry: registry, Source: noSource{}}
	}
	return to
}

// noSource is the source of an asset that is not at hand. A publisher reads a source only if a destination lacks the asset.
type noSource struct{}

// Files implements asset.Source.
func (noSource) Files(context.Context, string) ([]asset.File, asset.Copy, error) {
	return nil, nil, ErrNoSource
}

// Image implements Source.
func (noSource) Image(context.Context, assembly.Asset) (*Image, error) { return nil, ErrNoSource }
