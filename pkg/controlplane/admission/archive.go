package admission

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/image"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload"
	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// archive is an uploaded zip file of a cloud assembly, opened for reading from S3.
type archive struct {
	object   *upload.Object
	reader   *upload.Reader
	computed bool
}

func (d *Desk) limits() upload.Limits {
	if d.Limits == (upload.Limits{}) {
		return upload.DefaultLimits()
	}
	return d.Limits
}

// openObject opens an upload that a request has named, and that therefore should exist.
func (d *Desk) openObject(ctx context.Context, ref upload.Ref) (object *upload.Object, err error) {
	isMissing := func(err error) bool { return errors.Is(err, upload.ErrNoUpload) }
	err = objectstore.Rereads.Retry(ctx, d.Engine.Clock, isMissing, func() (err error) {
		object, err = upload.OpenObject(ctx, d.Bucket, d.Name, d.Account, ref)
		return err
	})

	return object, err
}

// open opens an archive. It can be read until ctx ends.
func (d *Desk) open(ctx context.Context, ref upload.Ref) (*archive, error) {
	object, err := d.openObject(ctx, ref)
	if err != nil {
		return nil, err
	}
	reader, err := upload.Open(object, object.Size, d.limits())
	if err != nil {
		return nil, err
	}
	return &archive{object: object, reader: reader}, nil
}

// assembly reads the cloud assembly in the uploaded zip file. It makes the path of each asset relative to the root of the zip file, because
// the assets are later published from there.
func (a *archive) assembly(read func(fs.FS) (*assembly.Assembly, error)) (*assembly.Assembly, error) {
	asm, err := read(a.reader.FS())
	if err != nil {
		return nil, a.rootCause(err)
	}
	for _, s := range asm.Stacks {
		for i := range s.Assets {
			if s.Assets[i].Path == "" {
				continue
			}
			if s.Assets[i].Path, err = asm.Rel(s.Assets[i].Path); err != nil {
				return nil, fmt.Errorf("finding the source of an asset: %w", err)
			}
		}
	}
	return asm, nil
}

// missingAssets returns an error for each asset that the control plane would have to build itself: a container image, or a file that a
// command generates, that the caller did not upload.
func (a *archive) missingAssets(stacks []*assembly.Stack) diag.Diagnostics {
	var diags diag.Diagnostics
	for _, s := range stacks {
		for _, i := range s.Assets {
			if err := asset.Check(i); err != nil && len(a.reader.Files(i.Path)) != 1 {
				diags = append(diags, diag.From(err).InStack(s.Name)...)
			}
			if i.Kind != assembly.AssetImage {
				continue
			}
			err := a.missingImage(i)
			if err == nil {
				continue
			}
			d := diag.Diagnostic{
				Severity: diag.Error, Code: "asset_unusable", Stack: s.Name,
				Summary: "the upload does not hold the container image " + clip(cmp.Or(i.DisplayName, i.ID)),
				Detail:  "a control plane does not build images",
			}.WithNext("Put it into the assembly with ", diag.Slipway("synth").Flags("--images"), ", or use ", diag.Slipway("deploy"), ".")
			if !errors.Is(err, fs.ErrNotExist) {
				d.Summary, d.Detail = "the container image "+clip(cmp.Or(i.DisplayName, i.ID))+" in the upload can't be used", clip(a.rootCause(err).Error())
			}
			diags = append(diags, d)
		}
	}
	return diags
}

// missingImage returns nil if the archive has an image, in OCI's layout or as a tar file. The error wraps fs.ErrNotExist if it has neither.
func (a *archive) missingImage(i assembly.Asset) error {
	found, err := image.FromLayout(a.reader.FS(), i.ID, nil)
	found.Close()
	if errors.Is(err, fs.ErrNotExist) && len(i.Executable) > 0 && len(a.reader.Files(i.Path)) == 1 {
		return nil
	}
	return err
}

// rootCause returns the S3 error that occurred while reading the archive, or err if there was none. The S3 error takes precedence because a
// failed read can look like a missing file.
func (a *archive) rootCause(err error) error {
	if failed := a.object.Err(); failed != nil {
		return failed
	}
	return err
}

// upload returns the S3 key, version and digest of the uploaded zip file. They are stored with the request, so that the file can be opened
// again later.
func (a *archive) upload() *request.Upload {
	return &request.Upload{UploadRef: execution.UploadRef{Key: a.object.Ref.Key, Version: a.object.Ref.Version}, Digest: a.reader.Digest(), Computed: a.computed}
}

// indexKey returns the S3 key for an archive's index, which lists the archive's files. The control plane computes and stores the index if
// the upload did not include one.
func indexKey(runID string) string { return layout.ArchiveIndex.Key(runID) }

// storeIndex stores the list of an archive's files, so that the asset publisher does not have to read the whole archive again.
func (d *Desk) storeIndex(ctx context.Context, runID string, a *archive) error {
	body, err := a.reader.Index()
	if err != nil {
		return err
	}
	_, err = d.Engine.Objects.Put(ctx, indexKey(runID), body, objectstore.Condition{IfNoneMatch: true})
	if err != nil && !errors.Is(err, objectstore.ErrPrecondition) {
		return fmt.Errorf("storing the index of the upload of run %s: %w", runID, err)
	}
	return nil
}

// openOfInbox opens the archive of an inbox's rollout. It takes a computed index from the run of the upload, or computes it again if that
// run has been deleted.
func (d *Desk) openOfInbox(ctx context.Context, from request.InboxArchive) (*archive, error) {
	a, err := d.open(ctx, upload.Ref{Key: from.Key, Version: from.Version})
	if err != nil || !from.Computed {
		return a, err
	}

	a.computed = true
	index, err := d.Engine.Objects.Get(ctx, indexKey(from.Run))
	if errors.Is(err, objectstore.ErrNotFound) {
		return a, a.reader.Compute(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("reading the index of the upload of run %s: %w", from.Run, err)
	}
	return a, a.reader.Adopt(index.Body)
}

// passIndexOn stores a computed index with a run of a rollout, where the publisher looks for it.
func (d *Desk) passIndexOn(ctx context.Context, runID string, a *archive) error {
	if !a.computed {
		return nil
	}
	return d.storeIndex(ctx, runID, a)
}

func (d *Desk) source(req request.Request) *source {
	return &source{admitter: d, runID: cmp.Or(req.Root, req.RunID), from: *req.Upload, images: req.Images}
}

// source reads the files of assets, one at a time, from an uploaded zip file that the admission policy has accepted.
type source struct {
	admitter *Desk
	runID    string
	from     request.Upload
	// separate is true if the archive has only one asset. An archive without files then stands for an empty directory.
	separate bool
	// images lists the container images that were uploaded separately from the zip file. It maps an asset ID to the digest of the image's
	// manifest.
	images map[string]string
}

func (s *source) open(ctx context.Context) (*archive, error) {
	a, err := s.admitter.open(ctx, upload.Ref{Key: s.from.Key, Version: s.from.Version})
	if err != nil {
		return nil, err
	}
	if s.from.Computed {
		obj, err := s.admitter.Engine.Objects.Get(ctx, indexKey(s.runID))
		if err != nil {
			return nil, fmt.Errorf("reading the index of the upload of run %s: %w", s.runID, err)
		}
		if err := a.reader.Adopt(obj.Body); err != nil {
			return nil, err
		}
	}
	// Check the digest again. If the bucket is not versioned, someone may have overwritten the archive since the upload was accepted.
	return a, a.reader.Verify(s.from.Digest)
}

// Files implements asset.Source.
func (s *source) Files(ctx context.Context, path string) ([]asset.File, asset.Copy, error) {
	a, err := s.open(ctx)
	if err != nil {
		return nil, nil, err
	}
	var out []asset.File
	for _, e := range a.reader.Files(path) {
		name := strings.TrimPrefix(e.Path, path+"/")
		out = append(out, asset.File{Name: name, Path: e.Path, Mode: e.Mode})
	}
	if len(out) == 0 && !s.separate {
		return nil, nil, fmt.Errorf("%s in the upload: %w", path, fs.ErrNotExist)
	}
	return out, func(ctx context.Context, w io.Writer, path string) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		_, err := a.reader.Copy(w, path)
		return err
	}, nil
}
