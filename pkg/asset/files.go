package asset

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// File is one file of an asset.
type File struct {
	// Name is the file's slash-separated path within the asset's directory. If the asset is a single file, it is the base name.
	Name string
	Path string // the path from which the file is read
	Mode fs.FileMode
}

// Files returns the files that an asset's source holds, sorted by name. Symbolic links are followed. It returns
// diag.Diagnostics for a link that the asset's manifest forbids.
func Files(a assembly.Asset) ([]File, error) {
	var files []File
	err := eachFile(a, func(f File, _ int64) error {
		files = append(files, f)
		return nil
	})
	if err != nil {
		return nil, err
	}
	slices.SortFunc(files, func(a, b File) int { return strings.Compare(a.Name, b.Name) })
	return files, nil
}

// eachFile calls visit with each file of an asset's source and its size. It stops at the first error.
func eachFile(a assembly.Asset, visit func(f File, size int64) error) error {
	info, err := os.Stat(a.Path)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		return visit(File{Name: filepath.Base(a.Path), Path: a.Path, Mode: info.Mode()}, info.Size())
	}
	return walk(a, a.Path, "", nil, visit)
}

// walk visits the files of a directory tree, following symbolic links. The "above" parameter holds the real paths of the parent
// directories, and is used to detect cycles.
func walk(a assembly.Asset, dir, prefix string, above []string, visit func(File, int64) error) error {
	realPath, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return err
	}
	if slices.Contains(above, realPath) {
		return fmt.Errorf("the symbolic link %s leads back to a directory above it", dir)
	}
	above = append(above[:len(above):len(above)], realPath)
	linked := realPath != filepath.Join(above[0], filepath.FromSlash(prefix)) // A link has led to this directory.

	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		info, err := os.Stat(path)
		switch {
		case err != nil && e.Type()&fs.ModeSymlink != 0 && dangles(err):
			continue
		case err != nil:
			return err
		case info.IsDir():
			if err := walk(a, path, prefix+e.Name()+"/", above, visit); err != nil {
				return err
			}
		case info.Mode().IsRegular():
			if linked || !e.Type().IsRegular() {
				if err := checkLink(a, above[0], path); err != nil {
					return err
				}
			}
			if err := visit(File{Name: prefix + e.Name(), Path: path, Mode: info.Mode()}, info.Size()); err != nil {
				return err
			}
		}
	}
	return nil
}

// dangles reports whether the error of following a symbolic link means that the link has no target.
func dangles(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) || errors.Is(err, syscall.ELOOP)
}

// CheckLinks returns diag.Diagnostics if an asset has a link that its manifest forbids. A missing source is not an error, because a deploy
// may not need it.
func CheckLinks(a assembly.Asset) error {
	if !a.RejectExternalLinks {
		return nil
	}

	err := eachFile(a, func(File, int64) error { return nil })
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// checkLink refuses a file whose real path is outside root, the real path of its asset's directory, if the asset forbids that. This is the
// rule of the CDK CLI 2.1152.
func checkLink(a assembly.Asset, root, path string) error {
	if !a.RejectExternalLinks {
		return nil
	}

	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	if strings.HasPrefix(target, root+string(filepath.Separator)) {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Error,
		Code:     "asset_unusable",
		Summary:  "the asset " + label(a) + " has a symbolic link that leads outside it",
		Detail:   path + " resolves to " + target + ", and the asset's manifest forbids such links",
		Next:     "Remove the link, or copy its target into the asset. To publish the target, set allowExternalSymlinks: true on the asset.",
	}}
}
