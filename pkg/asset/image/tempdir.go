package image

import (
	"os"
	"path/filepath"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/cachedir"
)

// abandonedAfter is the age at which the files of an image are taken for those of a killed process.
const abandonedAfter = 24 * time.Hour

// tempDir returns the directory for the files of an image. They take up to twice the image's size, and /tmp is often small or in memory.
func (b *Builder) tempDir() (string, error) {
	if b.TempDir != "" || os.Getenv("TMPDIR") != "" {
		return b.TempDir, nil
	}

	cache, err := cachedir.Create()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "images")
	removeAbandoned(dir)
	return dir, os.MkdirAll(dir, 0o700)
}

// removeAbandoned deletes what killed processes have left, because no system cleans up the cache directory.
func removeAbandoned(dir string) {
	entries, _ := os.ReadDir(dir) // The directory does not exist before the first image.
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && time.Since(info.ModTime()) > abandonedAfter {
			os.RemoveAll(filepath.Join(dir, entry.Name()))
		}
	}
}
