package outdir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// Staging has the assets that a synthesis has added to a cloud assembly, until they are kept or discarded. The CDK never stages an asset
// again while its path exists, so one with the wrong content has to be removed. The zero value has no assets.
type Staging struct{ added []string }

// Begin is called before a synthesis into dir, and the function that it returns afterwards. It first discards the assets of an earlier
// synthesis that were not kept.
func (s *Staging) Begin(dir string) (end func(), err error) {
	if err := s.Discard(); err != nil {
		return nil, err
	}

	before := collections.Set(assetsIn(dir))
	return func() {
		s.added = slices.DeleteFunc(assetsIn(dir), func(path string) bool { return before[path] })
	}, nil
}

// HasAssets reports whether there are new assets.
func (s *Staging) HasAssets() bool { return len(s.added) > 0 }

// Keep accepts the new assets.
func (s *Staging) Keep() { s.added = nil }

// Discard removes the new assets. After an error, the next call tries again.
func (s *Staging) Discard() error {
	for ; len(s.added) > 0; s.added = s.added[1:] {
		if err := removeAsset(s.added[0]); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("the asset %s may not match its hash, so delete it before the next deploy: %w", s.added[0], err)
		}
	}
	return nil
}

// removeAsset renames an asset before it removes it, because the CDK would take a partly removed asset for a whole one.
func removeAsset(path string) error {
	trash, err := os.MkdirTemp(filepath.Dir(path), ".discarded-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(trash)

	return os.Rename(path, filepath.Join(trash, "asset"))
}

// assetsIn returns the paths of an assembly's assets, which include those of its Stages. It leaves out the output of a failed bundling,
// to which the CDK's error refers.
func assetsIn(dir string) (paths []string) {
	entries, _ := os.ReadDir(dir) // The synthesis reports a directory that can't be read.
	for _, entry := range entries {
		if name := entry.Name(); strings.HasPrefix(name, "asset.") && !strings.HasSuffix(name, "-building") {
			paths = append(paths, filepath.Join(dir, name))
		}
	}
	return paths
}
