package image

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"

	"github.com/slipway-cdk/slipway/pkg/lib/child"
)

// take gets an image from the builder's store by way of the file archive, and unpacks it in dir.
//
// A script in CDK_DOCKER may print other text to standard output too. If that stream is not an archive, the builder writes the file itself.
func (b *Builder) take(ctx context.Context, tag, archive, dir string) (*Image, error) {
	err := b.save(ctx, tag, archive)
	if err == nil {
		var i *Image
		if i, err = FromArchive(ctx, archive, dir); err == nil {
			return i, nil
		}
	}

	hopeless := errors.Is(err, errStorage) || errors.Is(err, syscall.ENOSPC) || errors.Is(err, child.ErrSilent) || ctx.Err() != nil
	// Podman does not overwrite an archive.
	if hopeless || os.Truncate(archive, 0) != nil || b.run(ctx, b.idleTimeout(), "save", "--output", archive, tag) != nil {
		return nil, fmt.Errorf("taking it from the builder: %w", err)
	}
	return FromArchive(ctx, archive, dir)
}

// save writes an image of the builder to a file. It takes the archive from standard output, because the builder may see other directories
// than Slipway does. Docker from Ubuntu's snap has its own /tmp, and can't write to hidden directories (canonical/docker-snap#34).
func (b *Builder) save(ctx context.Context, tag, archive string) error {
	file, err := os.OpenFile(archive, os.O_WRONLY, 0)
	if err != nil {
		return err
	}

	saved := &watchedWriter{to: file}
	err = b.builder(ctx, b.idleTimeout(), process{line: []string{"save", tag}, data: saved})
	// After a failed write, the builder only reports a broken pipe.
	if unwritten := cmp.Or(saved.err, file.Close()); unwritten != nil {
		return fmt.Errorf("%w: %w", errStorage, unwritten)
	}
	return err
}

// watchedWriter keeps the error of a failed write.
type watchedWriter struct {
	to  io.Writer
	err error
}

// Write implements io.Writer.
func (w *watchedWriter) Write(p []byte) (int, error) {
	n, err := w.to.Write(p)
	w.err = cmp.Or(w.err, err)
	return n, err
}
