package image

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// Source provides the container image of an image asset, for example by building it. Implementations must be safe for concurrent use.
type Source interface {
	// Image returns the image of an asset, which the caller closes.
	Image(ctx context.Context, a assembly.Asset) (*Image, error)
}

var _ Source = (*Builder)(nil)

// Publisher publishes image assets. It checks whether each tag exists before it builds, and builds an image once for all of its
// destinations.
type Publisher struct {
	Registry Registry
	Source   Source
	// Lenient makes the publisher skip an image, and report it as skipped, if the image has no source or can't be built on this machine. It
	// is meant for the sandbox (Slipway's simulated AWS), which starts no containers. It has no effect if asset.Env.Build is set.
	Lenient bool
}

var _ asset.Images = (*Publisher)(nil)

// PublishImage implements asset.Images.
func (p *Publisher) PublishImage(ctx context.Context, a assembly.Asset, env asset.Env) (asset.Outcome, error) {
	label := cmp.Or(a.DisplayName, a.ID)
	out := asset.Outcome{Status: asset.Present}
	type missing struct {
		Place
		ctx context.Context // makes AWS calls go to the destination's account
	}
	var todo []missing
	for _, d := range a.Destinations {
		loc, err := asset.Resolve(d, env)
		if err != nil {
			return asset.Outcome{}, fmt.Errorf("image %s: %w", label, err)
		}
		ctx, there, err := asset.To(ctx, d, env)
		if err != nil {
			return asset.Outcome{}, fmt.Errorf("image %s: the role of destination %s: %w", label, d.ID, err)
		}
		out.Destinations = append(out.Destinations, loc)
		at := Place{Account: there.Account, Region: loc.Region, Repository: loc.Repository, Tag: loc.Tag}
		has, err := p.Registry.Has(ctx, at)
		if err != nil {
			return asset.Outcome{}, fmt.Errorf("looking for image %s: %w", label, err)
		}
		if !has {
			todo = append(todo, missing{at, ctx})
		}
	}
	if len(todo) == 0 {
		return out, nil
	}
	if p.Lenient && !env.Build && a.Path != "" {
		if _, err := os.Stat(a.Path); errors.Is(err, fs.ErrNotExist) {
			out.Status = asset.Skipped
			out.Reason = "its source " + a.Path + " does not exist"
			return out, nil
		}
	}
	if builds, ok := p.Source.(*Builder); ok && len(a.Executable) == 0 {
		if r, ok := p.Registry.(Remote); ok {
			r.logIn(todo[0].ctx, todo[0].Place, builds)
		}
	}
	i, err := p.Source.Image(ctx, a)
	var none *NoBuilder
	if p.Lenient && !env.Build && errors.As(err, &none) {
		out.Status = asset.Skipped
		out.Reason = none.Error() + "; --build makes that an error"
		return out, nil
	}
	if _, ok := errors.AsType[diag.Diagnostics](err); ok {
		return asset.Outcome{}, err // the error already names the image
	}
	if err != nil {
		return asset.Outcome{}, fmt.Errorf("image %s: %w", label, err)
	}
	defer i.Close()
	for _, at := range todo {
		if err := p.Registry.Push(at.ctx, at.Place, i); err != nil {
			return asset.Outcome{}, fmt.Errorf("publishing image %s: %w", label, err)
		}
	}
	out.Status = asset.Published
	out.Bytes = i.Size()
	return out, nil
}
