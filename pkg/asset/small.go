package asset

import (
	"context"
	"io"
	"os"

	"github.com/slipway-cdk/slipway/internal/model/contenttype"
	"github.com/slipway-cdk/slipway/pkg/assembly"
)

// smallSource is the maximum size of a small asset, in bytes. Up to this size, uploading an asset costs about as much as checking whether
// it already exists.
const smallSource = 1 << 20

// createSmall publishes a small asset with one conditional request. It returns false if the asset does not qualify or the request fails.
// The caller then falls back to checking for the asset before uploading it, and reports only the errors of that fallback. The fallback lets
// a role with read-only access succeed if the asset already exists.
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
