package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// parallelUploads is the number of layers and file assets that are uploaded concurrently.
const parallelUploads = 8

// stackAsset is an asset with the name of the first stack that has it.
type stackAsset struct {
	assembly.Asset
	stack string
}

// assetsOf lists the assets of stacks, each once.
func assetsOf(stacks []*assembly.Stack) (all []stackAsset) {
	type identity struct{ id, path string }
	seen := map[identity]bool{}
	for _, s := range stacks {
		for _, a := range s.Assets {
			key := identity{a.ID, a.Path}
			if a.Kind == assembly.AssetImage {
				key.path = "" // a submission names an image by its ID alone
			}
			if !seen[key] {
				seen[key] = true
				all = append(all, stackAsset{a, s.Name})
			}
		}
	}
	return all
}

// uploadAll uploads all images of the stacks, and returns their digests by asset ID. It also returns the assembly's archive, which has all
// file assets and is not uploaded yet.
func (p *Plane) uploadAll(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack) (archive *upload.Package, images map[string]string, err error) {
	t, err := p.transfer(ctx, asm, slices.DeleteFunc(assetsOf(stacks), func(a stackAsset) bool { return a.Kind != assembly.AssetImage }))
	if err != nil {
		return nil, nil, err
	}
	archive, err = upload.Gather(ctx, asm, stacks)
	return archive, t.images, err
}

// uploadLacking is like uploadAll, but uploads each file asset by itself, and leaves out the assets that are present.
func (p *Plane) uploadLacking(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, present map[string]bool) (archive *upload.Package, images map[string]string, err error) {
	t, err := p.transfer(ctx, asm, slices.DeleteFunc(assetsOf(stacks), func(a stackAsset) bool { return present[a.ID] }))
	if err != nil {
		return nil, nil, err
	}
	archive, err = upload.GatherTemplates(ctx, asm, t.files)
	return archive, t.images, err
}

// transfer builds and uploads assets. Each archive and each layer is stored under its digest, and is not sent if the caller has sent it before.
type transfer struct {
	plane    *Plane
	asm      *assembly.Assembly
	capacity *semaphore.Weighted

	mu sync.Mutex
	// files has the digests of archives by the asset's path in the assembly, and images has those of manifests by the asset's ID.
	files, images map[string]string
	show          func(done, total int64)
	done, total   int64
}

func (p *Plane) transfer(ctx context.Context, asm *assembly.Assembly, assets []stackAsset) (*transfer, error) {
	t := &transfer{plane: p, asm: asm, capacity: semaphore.NewWeighted(parallelUploads), files: map[string]string{}, images: map[string]string{}}
	if p.watch != nil && len(assets) > 0 {
		var end func()
		t.show, end = p.watch()
		defer end()
	}
	group, ctx := errgroup.WithContext(ctx)
	for _, a := range assets {
		group.Go(func() error {
			if a.Kind == assembly.AssetImage {
				return inStack(t.addImage(ctx, a.Asset), a.stack)
			}
			return inStack(t.addFile(ctx, a.Asset), a.stack)
		})
	}
	return t, group.Wait()
}

func inStack(err error, stack string) error {
	if diags, ok := errors.AsType[diag.Diagnostics](err); ok {
		return diags.InStack(stack)
	}
	return err
}

// addFile packs and uploads the source of a file asset, and records its digest.
func (t *transfer) addFile(ctx context.Context, a assembly.Asset) error {
	if err := t.capacity.Acquire(ctx, 1); err != nil {
		return err
	}
	defer t.capacity.Release(1)
	path, err := t.asm.Rel(a.Path)
	if err != nil {
		return fmt.Errorf("packing the asset %s: %w", a.ID, err)
	}
	archive, err := upload.GatherAsset(ctx, t.asm, a)
	if err != nil {
		return err
	}
	if _, err := t.plane.Uploads.Upload(ctx, admission.ArchiveKey(t.plane.Who, archive.Digest), archive, t.counter()); err != nil {
		return fmt.Errorf("uploading the asset %s: %w", cmp.Or(a.DisplayName, a.ID), err)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.files[path] = archive.Digest
	return nil
}

// addImage uploads the image of an asset, and records its digest.
func (t *transfer) addImage(ctx context.Context, a assembly.Asset) error {
	digest, err := t.image(ctx, a)
	if err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.images[a.ID] = digest
	return nil
}

// counter returns the progress callback of one upload. It adds that upload's bytes to those of the others, and displays the sums.
func (t *transfer) counter() func(done, total int64) {
	var sent, size int64
	return func(done, total int64) {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.done += max(done-sent, 0)
		t.total += total - size
		sent = max(sent, done)
		size = total
		if t.show != nil {
			t.show(t.done, t.total)
		}
	}
}
