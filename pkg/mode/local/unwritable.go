package local

import (
	"context"
	"errors"
	"io"

	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/store/localdir"
)

// Explain adds advice to an error that an unwritable folder has caused. It returns other errors unchanged.
func (p *Plane) Explain(err error) error { return localdir.Explain(p.dir, err) }

// unwritable reports whether err was caused by a failure to write to the --local directory, such as a full disk.
func (p *Plane) unwritable(err error) bool {
	var explained *localdir.Unwritable
	return errors.As(p.Explain(err), &explained)
}

// bucket wraps the local directory that stands in for an asset bucket. If an asset can't be written, bucket adds advice to the error at
// once. The CLI can't add it later, because only the error's text is stored, and not its Go type.
type bucket struct {
	asset.LocalBucket
	dir string
}

var _ asset.Bucket = bucket{}

// Put implements asset.Bucket.
func (b bucket) Put(ctx context.Context, name, key string, body io.ReadSeeker, size int64) error {
	return localdir.Explain(b.dir, b.LocalBucket.Put(ctx, name, key, body, size))
}
