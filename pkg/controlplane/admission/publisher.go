package admission

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/image"
	"github.com/slipway-cdk/slipway/pkg/engine/assettrust"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// Publisher publishes the assets in an uploaded cloud assembly, after the admission policy has accepted the upload. It does not read the
// assets that are already published. It records who has sent each asset, and judges whose assets a stack may use.
type Publisher struct {
	Desk   *Desk
	Bucket assettrust.Files
	// Registry receives the container images. If it is nil, image assets are rejected.
	Registry Registry
	// TempDir is the directory in which assets are packaged. "" means the system's default.
	TempDir string
}

var _ run.UploadPublisher = (*Publisher)(nil)

// PublishUpload implements run.UploadPublisher.
func (p *Publisher) PublishUpload(ctx context.Context, req request.Request, a assembly.Asset, env asset.Env) (asset.Outcome, error) {
	var admitted request.Asset
	if i := slices.IndexFunc(req.Assets, func(r request.Asset) bool { return r.Asset.ID == a.ID && r.Asset.Path == a.Path }); i >= 0 {
		admitted = req.Assets[i]
	}
	from := p.Desk.source(req)
	if admitted.Source != nil {
		from.from = *admitted.Source
		from.separate = true
	}
	sent := images{source: from, tempDir: p.TempDir}
	recording := recorder{publisher: p, caller: uploaderOf(req), seen: map[assettrust.Place]assettrust.Stored{}}
	recording.source = lazy.Shared(func() (string, error) {
		admitted.Asset = a
		digest, err := (&sourceDigests{admitter: p.Desk, req: req}).of(ctx, admitted)
		if !errors.Is(err, errPacked) {
			return digest, err
		}
		i, err := sent.Image(ctx, a)
		if err != nil {
			return "", err
		}
		defer i.Close()
		return image.Digest(i.Manifest), nil
	})
	to := p.publishingTo(recording, recording, from, sent)
	if admitted.Omitted {
		to = image.WithoutSources(p.Bucket, p.Registry)
	}
	out, err := to.Publish(ctx, a, env)
	if errors.Is(err, image.ErrNoSource) {
		return out, rejection("asset_unusable", "the asset "+clip(cmp.Or(a.DisplayName, a.ID))+" is no longer at its destination",
			"it was there when the deploy was planned, so it was not uploaded", request.NextForOmitted)
	}
	return out, asRejection(err)
}

// Published reports whether every destination of an asset has it. It writes nothing.
func (p *Publisher) Published(ctx context.Context, a assembly.Asset, env asset.Env) (bool, error) {
	return image.Published(ctx, p.Bucket, p.Registry, a, env)
}

func (p *Publisher) publishingTo(bucket asset.Bucket, registry image.Registry, files asset.Source, images image.Source) *asset.Publisher {
	to := &asset.Publisher{Bucket: bucket, Source: files, TempDir: p.TempDir}
	if p.Registry != nil {
		to.Images = &image.Publisher{Registry: registry, Source: images}
	}
	return to
}
