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

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset/image"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// uploadedImageVersion is the format version of the stored uploadedImage.
const uploadedImageVersion = 1

// uploadedImage records the manifest digest of an image asset that has already been uploaded. It is stored under the caller's prefix in the
// uploads bucket. A further destination then gets the same image, without another build.
type uploadedImage struct {
	Version int `json:"version"`
	// Manifest is the digest of the image's manifest.
	Manifest string `json:"manifest"`
}

// image builds and uploads an asset's image if necessary, and returns its digest.
func (t *transfer) image(ctx context.Context, a assembly.Asset) (string, error) {
	if digest, err := t.uploadedDigest(ctx, a.ID); err != nil || digest != "" {
		return digest, err
	}
	if t.plane.Images == nil {
		return "", diag.Errorf("the container image "+cmp.Or(a.DisplayName, a.ID)+" can't be built", "nothing here builds images").WithCode("asset_unusable")
	}
	i, err := t.plane.Images.Image(ctx, a)
	if err != nil {
		return "", err
	}
	defer i.Close()
	group, sending := errgroup.WithContext(ctx)
	for _, l := range i.Layers {
		group.Go(func() error { return t.layer(sending, l) })
	}
	if err := group.Wait(); err != nil {
		return "", fmt.Errorf("uploading image %s: %w", a.ID, err)
	}
	n := uploadedImage{Version: uploadedImageVersion, Manifest: image.Digest(i.Manifest)}
	for _, document := range i.Documents() {
		if _, err := t.plane.Uploads.File(ctx, t.key(image.Digest(document)), bytes.NewReader(document), int64(len(document)), image.Digest(document), nil); err != nil {
			return "", err
		}
	}
	body, err := json.Marshal(n)
	if err != nil {
		return "", fmt.Errorf("noting image %s: %w", a.ID, err)
	}
	return n.Manifest, t.plane.Uploads.Replace(ctx, admission.ImageKey(t.plane.Who, a.ID), bytes.NewReader(body), int64(len(body)))
}

func (t *transfer) key(digest string) string { return admission.LayerKey(t.plane.Who, digest) }

// uploadedDigest returns the digest of an image that an earlier deploy uploaded, or "" if any part of it is missing.
func (t *transfer) uploadedDigest(ctx context.Context, id string) (string, error) {
	p := t.plane
	body, err := p.read(ctx, admission.ImageKey(p.Who, id))
	var n uploadedImage
	if err != nil || json.Unmarshal(body, &n) != nil || n.Version != uploadedImageVersion || n.Manifest == "" {
		return "", err
	}
	var failed error
	i, err := image.FromDigest(n.Manifest, func(digest string) ([]byte, error) {
		body, err := p.read(ctx, t.key(digest))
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
			there[n], err = p.Uploads.Has(ctx, t.key(digest))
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
func (t *transfer) layer(ctx context.Context, l image.Layer) error {
	if err := t.capacity.Acquire(ctx, 1); err != nil {
		return err
	}
	defer t.capacity.Release(1)
	f, err := os.Open(l.File)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = t.plane.Uploads.File(ctx, t.key(l.Digest), f, l.Size, strings.TrimPrefix(l.Digest, "sha256:"), t.counter())
	return err
}
