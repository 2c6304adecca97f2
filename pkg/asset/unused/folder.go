package unused

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Folder is a local directory that stands in for the asset bucket and repository of a simulated AWS account. asset.LocalBucket writes file
// assets to it, and image.Folder writes container images to its _images subdirectory.
type Folder struct{ Dir string }

var _ Storage = Folder{}

const (
	imagesDir = "_images"
	tagsDir   = "/tags/"
)

// Published implements Storage. It does not list image layers, because images may share them.
func (f Folder) Published(ctx context.Context) ([]Asset, error) {
	var out []Asset
	err := filepath.WalkDir(f.Dir, func(path string, d fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil:
			return err
		case ctx.Err() != nil:
			return ctx.Err()
		case d.IsDir():
			return nil
		}
		info, err := d.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(f.Dir, path)
		if err != nil {
			return err
		}
		a := Asset{Size: info.Size(), Modified: info.ModTime()}
		a.Store, a.Name, _ = strings.Cut(filepath.ToSlash(rel), "/")
		if a.Store == imagesDir {
			repository, tag, ok := strings.Cut(a.Name, tagsDir)
			if !ok {
				return nil
			}
			a.Store = imagesDir + "/" + repository
			a.Name = strings.TrimSuffix(tag, ".json")
			a.Image = true
		}
		if a.Name != "" && !strings.HasPrefix(filepath.Base(path), ".") {
			out = append(out, a)
		}
		return nil
	})
	return out, err
}

// Delete implements Storage.
func (f Folder) Delete(_ context.Context, a Asset) error {
	name := a.Store + "/" + a.Name
	if a.Image {
		name = a.Store + tagsDir + a.Name + ".json"
	}
	err := os.Remove(filepath.Join(f.Dir, filepath.FromSlash(name)))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
