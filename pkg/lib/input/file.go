package input

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/dustin/go-humanize"
)

// File reads a regular file of at most limit bytes. It rejects other file types before opening them, because a pipe would block. The
// error is that of the file system, or an *Error.
func File(path string, limit int64) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, &Error{Reason: "it is " + kind(info.Mode()) + " and not a regular file"}
	}
	if err := Size(info.Size(), limit); err != nil {
		return nil, err
	}
	return read(path, limit)
}

// FileOrPipe is like File, but also reads a pipe, such as a shell's <(command). It returns when ctx ends, even if the pipe has no
// writer.
func FileOrPipe(ctx context.Context, path string, limit int64) ([]byte, error) {
	return Until(ctx, func() ([]byte, error) {
		if info, err := os.Stat(path); err == nil && info.Mode()&fs.ModeNamedPipe != 0 {
			return read(path, limit)
		}
		return File(path, limit)
	})
}

// Until calls the given function and returns its result. If ctx ends first, Until returns context.Cause. The function then keeps running
// in the background, because a file read can't be interrupted.
func Until[T any](ctx context.Context, do func() (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}
	done := make(chan result, 1)
	go func() {
		value, err := do()
		done <- result{value, err}
	}()
	select {
	case r := <-done:
		return r.value, r.err
	case <-ctx.Done():
		var none T
		return none, context.Cause(ctx)
	}
}

// Size returns an error if size exceeds the limit.
func Size(size, limit int64) error {
	if size <= limit {
		return nil
	}
	return &Error{Reason: fmt.Sprintf("it has %s bytes, and the limit is %s", humanize.Comma(size), humanize.Comma(limit))}
}

func read(path string, limit int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()

	b, err := io.ReadAll(io.LimitReader(f, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(b)) > limit {
		return nil, &Error{Reason: "it has more than " + humanize.Comma(limit) + " bytes"}
	}
	return b, nil
}

func kind(mode fs.FileMode) string {
	switch {
	case mode.IsDir():
		return "a directory"
	case mode&fs.ModeNamedPipe != 0:
		return "a named pipe"
	case mode&fs.ModeSocket != 0:
		return "a socket"
	}
	return "a device"
}
