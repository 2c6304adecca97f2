package asset

import (
	"context"
	"errors"
	"io"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
)

// smallSource is the largest asset, in bytes, that is uploaded without first checking whether it exists. Up to this size, the upload costs
// about as much as the check.
const smallSource = 1 << 20

// createSmall publishes a small asset with a single upload that S3 accepts only if the object does not exist. It returns false if this
// shortcut does not apply to the asset, or if anything fails. It drops the error, because the caller then publishes the usual way: it
// checks whether the object exists, and uploads it if not. So a role with read-only access still succeeds if the asset is already there.
func (p *Publisher) createSmall(ctx context.Context, a assembly.Asset, env Env) (_ Outcome, ok bool) {
	if p.Create == nil || p.Source != nil || Made(a) || len(a.Destinations) != 1 || !isSmall(a) {
		return Outcome{}, false
	}
	loc, err := Resolve(a.Destinations[0], env)
	if err != nil {
		return Outcome{}, false
	}
	if ctx, _, err = To(ctx, a.Destinations[0], env); err != nil {
		return Outcome{}, false
	}
	body, size, cleanup, err := p.open(ctx, a)
	if err != nil {
		return Outcome{}, false
	}
	defer cleanup()
	if _, err := body.Seek(0, io.SeekStart); err != nil {
		return Outcome{}, false
	}
	ctx = WithContentType(ctx, contentType(a))
	created, err := p.Create(ctx, loc, body, size)
	if err != nil {
		return Outcome{}, false
	}
	if created {
		return published(a, size, []Location{loc}), true
	}
	if contentType(a) == ZipContentType {
		// The response does not say whether the existing archive is empty. A role that may not look has to assume that it is not.
		if there, err := p.Bucket.Exists(ctx, loc.Bucket, loc.Key); err == nil && !there {
			return Outcome{}, false
		}
	}
	return Outcome{Status: Present, Destinations: []Location{loc}}, true
}

var errLarge = errors.New("the source is not small")

func isSmall(a assembly.Asset) bool {
	var total int64
	return eachFile(a, func(_ File, size int64) error {
		if total += size; total > smallSource {
			return errLarge
		}
		return nil
	}) == nil
}
