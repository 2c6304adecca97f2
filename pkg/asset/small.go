package asset

import (
	"context"
	"io"
	"os"

	"github.com/slipway-cdk/slipway/internal/model/contenttype"
	"github.com/slipway-cdk/slipway/pkg/assembly"
)

// smallSource is the largest asset, in bytes, that is uploaded without first checking whether it exists. Up to this size, the upload costs
// about as much as the check.
const smallSource = 1 << 20

// createSmall publishes a small asset with a single upload that S3 accepts only if the object does not exist. It returns false if this
// shortcut does not apply to the asset, or if anything fails. It drops the error, because the caller then publishes the usual way: it
// checks whether the object exists, and uploads it if not. So a role with read-only access still succeeds if the asset is already there.
func (p *Publisher) createSmall(ctx context.Context, a assembly.Asset, env Env) (_ Outcome, ok bool) {
	if p.Create == nil || p.Source != nil || Made(a) || len(a.Destinations) != 1 || !isSmall(a.Path) {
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
	created, err := (*p.Create)(contenttype.With(ctx, contentType(a)), loc, body, size)
	if !created {
		return Outcome{Status: Present, Destinations: []Location{loc}}, err == nil
	}
	return Outcome{Status: Published, Bytes: size, Destinations: []Location{loc}}, true
}

func isSmall(source string) bool {
	files, err := Files(source)
	var total int64
	for _, f := range files {
		info, err := os.Stat(f.Path)
		if err != nil {
			return false
		}
		if total += info.Size(); total > smallSource {
			return false
		}
	}
	return err == nil
}
