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
	// uploadedImageVersion is the format version of the stored uploadedImage.
	uploadedImageVersion = 1
	// parallelUploads is the number of layers that are uploaded concurrently.
	parallelUploads = 8
)

// uploadedImage records the manifest digest of an image asset that has already been uploaded. It is stored under the caller's prefix in the
// uploads bucket.
type uploadedImage struct {
	Version int `json:"version"`
	// Manifest is the digest of the image's manifest.
	Manifest string `json:"manifest"`
}

// images uploads the container images of stacks to the control plane, and returns their manifest digests by asset ID. An image that was
// uploaded before is neither built nor sent.
func (p *Plane) images(ctx context.Context, stacks []*assembly.Stack) (map[string]string, error) {
	uploader := &imageUpload{plane: p, capacity: make(chan struct{}, parallelUploads)}
	if p.watch != nil {
		var end func()
		uploader.show, end = p.watch()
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
				digest, err := uploader.image(ctx, a)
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

// imageUpload uploads the container images for one command that is sent to a control plane.
type imageUpload struct {
	plane    *Plane
	capacity chan struct{} // capacity is a semaphore that limits the number of concurrent layer uploads.

	mu          sync.Mutex
	show        func(done, total int64)
	done, total int64
}

// image builds and uploads an asset's image if necessary, and returns its digest.
func (b *imageUpload) image(ctx context.Context, a assembly.Asset) (string, error) {
	if digest, err := b.uploadedDigest(ctx, a.ID); err != nil || digest != "" {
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
	n := uploadedImage{Version: uploadedImageVersion, Manifest: image.Digest(i.Manifest)}
	for _, document := range i.Documents() {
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

func (b *imageUpload) key(digest string) string { return admission.LayerKey(b.plane.Who, digest) }

// uploadedDigest returns the digest of an image that an earlier deploy uploaded, or "" if any part of it is missing.
func (b *imageUpload) uploadedDigest(ctx context.Context, id string) (string, error) {
	p := b.plane
	body, err := p.read(ctx, admission.ImageKey(p.Who, id))
	var n uploadedImage
	if err != nil || json.Unmarshal(body, &n) != nil || n.Version != uploadedImageVersion || n.Manifest == "" {
		return "", err
	}
	var failed error
	i, err := image.FromDigest(n.Manifest, func(digest string) ([]byte, error) {
		body, err := p.read(ctx, b.key(digest))
		failed = errors.Join(failed, err)
		return body, err
	}, nil)
	if err != nil {
		// If a read failed, return its error. Otherwise the image is missing or incomplete, and the empty digest makes the caller rebuild
		// it.
		return "", failed
	}
	var parts []string
	for _, document := range i.Documents() {
		parts = append(parts, image.Digest(document))
	}
	for _, l := range i.Layers {
		parts = append(parts, l.Digest)
	}
	there := make([]bool, len(parts))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallelUploads)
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

// layer uploads a layer unless the bucket already has it.
func (b *imageUpload) layer(ctx context.Context, l image.Layer) error {
	select {
	case b.capacity <- struct{}{}:
		defer func() { <-b.capacity }()
	case <-ctx.Done():
		return ctx.Err()
	}
	f, err := os.Open(l.File)
	if err != nil {
		return err
	}
	defer f.Close()
	last := int64(0)
	begun := false
	var mu sync.Mutex
	_, err = b.plane.Uploads.File(ctx, b.key(l.Digest), f, l.Size, strings.TrimPrefix(l.Digest, "sha256:"), func(done, total int64) {
		mu.Lock()
		defer mu.Unlock()
		more := int64(0)
		if !begun {
			begun = true
			more = total
		}
		if done > last || more > 0 {
			b.progress(max(done-last, 0), more)
			last = max(last, done)
		}
	})
	return err
}

// progress adds done and total to the counts of bytes uploaded and bytes to upload, and displays the new counts.
func (b *imageUpload) progress(done, total int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.done = b.done + done
	b.total = b.total + total
	if b.show != nil {
		b.show(b.done, b.total)
	}
}
