package remote

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/admission"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/image"
)

const (
	// noteVersion is that of the note that tells which image an asset has become.
	noteVersion = 1
	// uploadsAbreast is how many layers are on their way at once.
	uploadsAbreast = 8
)

// note is what a caller remembers of an image asset, in its own place of the uploads.
type note struct {
	Version int `json:"version"`
	// Manifest is the digest of the image's manifest.
	Manifest string `json:"manifest"`
}

// images brings the container images of stacks to the control plane, and returns the digests of their manifests by the ids of
// their assets. What is there is neither built nor sent.
func (p *Plane) images(ctx context.Context, stacks []*assembly.Stack) (map[string]string, error) {
	bringing := &bringing{plane: p, slots: make(chan struct{}, uploadsAbreast)}
	if p.watch != nil {
		var end func()
		bringing.show, end = p.watch()
		defer end()
	}
	var mu sync.Mutex
	var digests map[string]string
	seen := map[string]bool{}
	group, ctx := errgroup.WithContext(ctx)
	for _, s := range stacks {
		for _, a := range s.Assets {
			if a.Kind != assembly.AssetImage || seen[a.ID] {
				continue
			}
			seen[a.ID] = true
			group.Go(func() error {
				digest, err := bringing.image(ctx, a)
				if err != nil {
					return inStack(err, s.Name)
				}
				mu.Lock()
				defer mu.Unlock()
				if digests == nil {
					digests = map[string]string{}
				}
				digests[a.ID] = digest
				return nil
			})
		}
	}
	return digests, group.Wait()
}

func inStack(err error, stack string) error {
	if diags, ok := errors.AsType[diag.Diagnostics](err); ok {
		return diags.InStack(stack)
	}
	return err
}

// bringing is the images of one submission on their way.
type bringing struct {
	plane *Plane
	slots chan struct{} // one for each layer that may be on its way

	mu          sync.Mutex
	show        func(done, total int64)
	done, total int64
}

// image returns the digest of an asset's image, once all of it is there.
func (b *bringing) image(ctx context.Context, a assembly.Asset) (string, error) {
	if digest, err := b.noted(ctx, a.ID); err != nil || digest != "" {
		return digest, err
	}
	if b.plane.Images == nil {
		return "", diag.Errorf("the container image "+cmp.Or(a.DisplayName, a.ID)+" can't be built", "nothing here builds images")
	}
	i, err := b.plane.Images.Image(ctx, a)
	if err != nil {
		return "", err
	}
	defer i.Close()
	group, sending := errgroup.WithContext(ctx)
	for _, l := range i.Layers {
		group.Go(func() error { return b.layer(sending, l) })
	}
	if err := group.Wait(); err != nil {
		return "", fmt.Errorf("uploading image %s: %w", a.ID, err)
	}
	n := note{Version: noteVersion, Manifest: image.Digest(i.Manifest)}
	for _, document := range [][]byte{i.Config, i.Manifest} {
		if _, err := b.plane.Uploads.File(ctx, b.key(image.Digest(document)), bytes.NewReader(document), int64(len(document)), image.Digest(document), nil); err != nil {
			return "", err
		}
	}
	body, err := json.Marshal(n)
	if err != nil {
		return "", fmt.Errorf("noting image %s: %w", a.ID, err)
	}
	return n.Manifest, b.plane.Uploads.Replace(ctx, admission.ImageKey(b.plane.Who, a.ID), bytes.NewReader(body), int64(len(body)))
}

func (b *bringing) key(digest string) string { return admission.LayerKey(b.plane.Who, digest) }

// noted returns the digest of an image that an earlier deploy has brought, "" where any part of it is missing.
func (b *bringing) noted(ctx context.Context, id string) (string, error) {
	p := b.plane
	body, err := p.read(ctx, admission.ImageKey(p.Who, id))
	var n note
	if err != nil || json.Unmarshal(body, &n) != nil || n.Version != noteVersion || n.Manifest == "" {
		return "", err
	}
	var failed error
	i, err := image.FromDigest(n.Manifest, func(digest string) ([]byte, error) {
		body, err := p.read(ctx, b.key(digest))
		failed = errors.Join(failed, err)
		return body, err
	}, nil)
	if err != nil {
		return "", failed // what is gone, or was never whole, is made again
	}
	parts := []string{n.Manifest, image.Digest(i.Config)}
	for _, l := range i.Layers {
		parts = append(parts, l.Digest)
	}
	there := make([]bool, len(parts))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(uploadsAbreast)
	for n, digest := range parts {
		group.Go(func() (err error) {
			there[n], err = p.Uploads.Has(ctx, b.key(digest))
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return "", err
	}
	for _, has := range there {
		if !has {
			return "", nil
		}
	}
	return n.Manifest, nil
}

// layer uploads a layer unless it is there.
func (b *bringing) layer(ctx context.Context, l image.Layer) error {
	select {
	case b.slots <- struct{}{}:
		defer func() { <-b.slots }()
	case <-ctx.Done():
		return ctx.Err()
	}
	f, err := os.Open(l.File)
	if err != nil {
		return err
	}
	defer f.Close()
	last, begun := int64(0), false
	var mu sync.Mutex
	_, err = b.plane.Uploads.File(ctx, b.key(l.Digest), f, l.Size, strings.TrimPrefix(l.Digest, "sha256:"), func(done, total int64) {
		mu.Lock()
		defer mu.Unlock()
		more := int64(0)
		if !begun {
			begun, more = true, total
		}
		if done > last || more > 0 {
			b.progress(max(done-last, 0), more)
			last = max(last, done)
		}
	})
	return err
}

// progress adds to what is shown.
func (b *bringing) progress(done, total int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.done, b.total = b.done+done, b.total+total
	if b.show != nil {
		b.show(b.done, b.total)
	}
}
