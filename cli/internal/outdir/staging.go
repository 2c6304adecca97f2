package outdir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// earlierFile lists the assets that an assembly had before a synthesis. It exists until the new ones are kept or discarded, so it outlasts
// a command that is killed.
const earlierFile = ".slipway-staging"

// Staging has the assets that a synthesis has added to a cloud assembly, until they are kept or discarded. The CDK never stages an asset
// again while its path exists, so one with the wrong content has to be removed. The zero value has no assets.
type Staging struct {
	// dir is the assembly, or "" if no synthesis awaits a decision.
	dir   string
	added []string
}

// Begin is called before a synthesis into dir, and the function that it returns afterwards. It first discards the assets of an earlier
// synthesis that were not kept, also by another process. The caller must have the lock for writing dir.
func (s *Staging) Begin(dir string) (end func(), err error) {
	s.dir = dir
	s.added = abandonedIn(dir)
	if err := s.Discard(); err != nil {
		return nil, err
	}

	before := assetsIn(dir)
	if err := os.WriteFile(filepath.Join(dir, earlierFile), []byte(strings.Join(before, "\n")), 0o666); err != nil {
		return nil, fmt.Errorf("noting the assets of the cloud assembly: %w", err)
	}

	s.dir = dir
	return func() { s.added = assetsBesides(dir, before) }, nil
}

// HasAssets reports whether there are new assets.
func (s *Staging) HasAssets() bool { return len(s.added) > 0 }

// Added returns the paths of the new assets.
func (s *Staging) Added() []string {
	return collections.Map(s.added, func(name string) string { return filepath.Join(s.dir, name) })
}

// Remove discards one of the new assets.
func (s *Staging) Remove(path string) error {
	if err := removeAsset(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("the asset %s may not match its hash, so delete it before the next deploy: %w", path, err)
	}
	s.added = slices.DeleteFunc(s.added, func(name string) bool { return name == filepath.Base(path) })
	return nil
}

// Keep accepts the new assets.
func (s *Staging) Keep() {
	if s.dir != "" {
		_ = os.Remove(filepath.Join(s.dir, earlierFile)) // If it stays, the next synthesis only stages these assets again.
	}
	*s = Staging{}
}

// Discard removes the new assets. After an error, the next call tries again.
func (s *Staging) Discard() error {
	for _, path := range s.Added() {
		if err := s.Remove(path); err != nil {
			return err
		}
	}
	s.Keep()
	return nil
}

// abandonedIn returns the assets that an interrupted synthesis may have left incomplete. An interrupted cdk leaves no list, but often an
// empty directory. The CDK stages an asset again at no cost if it is meant to be empty.
func abandonedIn(dir string) (names []string) {
	if list, err := os.ReadFile(filepath.Join(dir, earlierFile)); err == nil {
		names = assetsBesides(dir, strings.Split(string(list), "\n"))
	}

	for _, name := range assetsIn(dir) {
		if isEmptyDir(filepath.Join(dir, name)) {
			names = append(names, name)
		}
	}
	return names
}

func isEmptyDir(path string) bool {
	dir, err := os.Open(path)
	if err != nil {
		return false
	}
	defer dir.Close()

	_, err = dir.Readdirnames(1)
	return errors.Is(err, io.EOF)
}

func assetsBesides(dir string, earlier []string) []string {
	isEarlier := collections.Set(earlier)
	return slices.DeleteFunc(assetsIn(dir), func(name string) bool { return isEarlier[name] })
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

// assetsIn returns the names of an assembly's assets, which include those of its Stages. It leaves out the output of a failed bundling,
// to which the CDK's error refers.
func assetsIn(dir string) (names []string) {
	entries, _ := os.ReadDir(dir) // The synthesis reports a directory that can't be read.
	for _, entry := range entries {
		name := entry.Name()
		hasFailed := strings.HasSuffix(name, "-building") || strings.HasSuffix(name, "-error")
		if strings.HasPrefix(name, "asset.") && !hasFailed {
			names = append(names, name)
		}
	}
	return names
}
