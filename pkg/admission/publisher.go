package admission

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/image"
	"github.com/slipway-cdk/slipway/pkg/run"
)

// Publisher publishes the assets in an uploaded cloud assembly, after the admission policy has accepted the upload. It does not read the
// assets that are already published.
type Publisher struct {
	Desk   *Desk
	Bucket asset.Bucket
	// Registry receives the container images. If it is nil, image assets are rejected.
	Registry image.Registry
	// TempDir is the directory in which assets are packaged. "" means the system's default.
	TempDir string
}

var _ run.UploadPublisher = (*Publisher)(nil)

// PublishUpload implements run.UploadPublisher.
func (p *Publisher) PublishUpload(ctx context.Context, req run.Request, a assembly.Asset, env asset.Env) (asset.Outcome, error) {
	from := p.Desk.source(req)
	to := &asset.Publisher{Bucket: p.Bucket, Source: from, TempDir: p.TempDir}
	if p.Registry != nil {
		to.Images = &image.Publisher{Registry: p.Registry, Source: images{source: from, tempDir: p.TempDir}}
	}
	out, err := to.Publish(ctx, a, env)
	return out, asRejection(err)
}
