package asset

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// LocalBucket stores objects as files at {Dir}/{bucket}/{key}. A bucket is created with its first object.
type LocalBucket struct {
	Dir string
}

var _ Bucket = LocalBucket{}

// Exists implements Bucket.
func (b LocalBucket) Exists(ctx context.Context, bucket, key string) (bool, error) {
	path, err := b.path(bucket, key)
	if err != nil {
		return false, err
	}
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return info.Mode().IsRegular() && !IsEmptyZip(ContentTypeFrom(ctx), info.Size()), nil
}

// Put implements Bucket.
func (b LocalBucket) Put(ctx context.Context, bucket, key string, body io.ReadSeeker, size int64) error {
	return b.Write(ctx, bucket, key, body, size)
}

// Write is like Put for a body that can't seek. It writes a temporary file, syncs it and renames it into place.
func (b LocalBucket) Write(ctx context.Context, bucket, key string, body io.Reader, size int64) error {
	path, err := b.path(bucket, key)
	if err != nil {
		return err
	}
	return writeAtomically(ctx, path, body, size)
}

// writeAtomically writes a file by renaming a complete temporary file.
func writeAtomically(ctx context.Context, path string, body io.Reader, size int64) (err error) {
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	tmp, err := os.CreateTemp(filepath.Dir(path), ".put-*")
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			tmp.Close()
			os.Remove(tmp.Name())
		}
	}()
	n, err := io.Copy(tmp, body)
	if err != nil {
		return err
	}
	if n != size {
		return fmt.Errorf("the body has %d bytes instead of %d", n, size)
	}
	if err := tmp.Sync(); err != nil {
		return err
	}
	if err := tmp.Close(); err != nil {
		return err
	}
	return os.Rename(tmp.Name(), path)
}

// path returns the file of an object. It rejects a bucket or key that would escape the directory.
func (b LocalBucket) path(bucket, key string) (string, error) {
	if bucket == "" || strings.ContainsAny(bucket, `/\`) || !filepath.IsLocal(bucket) {
		return "", fmt.Errorf("%q is not a bucket name", bucket)
	}
	// S3 allows any string as a key, but here it must be a file path under the bucket.
	rel := filepath.FromSlash(key)
	if key == "" || strings.HasSuffix(key, "/") || !filepath.IsLocal(rel) || filepath.Clean(rel) != rel {
		return "", fmt.Errorf("%q cannot be stored as a file", key)
	}
	return filepath.Join(b.Dir, bucket, rel), nil
}
