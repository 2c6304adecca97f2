package input

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/dustin/go-humanize"
)

// File reads a regular file of at most so many bytes. Anything else is refused before it is opened: reading a pipe would
// wait for its writer. The error is that of the file system, or an *Error.
func File(path string, most int64) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, &Error{Reason: "it is " + kind(info.Mode()) + " and not a regular file"}
	}
	if err := Size(info.Size(), most); err != nil {
		return nil, err
	}
	return read(path, info.Size(), most)
}

// FileOrPipe is File that reads a pipe too, such as that of a shell's <(command). It returns when ctx ends, also while the
// pipe has no writer.
func FileOrPipe(ctx context.Context, path string, most int64) ([]byte, error) {
	return Until(ctx, func() ([]byte, error) {
		if info, err := os.Stat(path); err == nil && info.Mode()&fs.ModeNamedPipe != 0 {
			return read(path, 0, most)
		}
		return File(path, most)
	})
}

// Until returns what do returns, or the cause of the end of ctx once that has ended. do then goes on unheard: reading a
// file can't be interrupted.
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

// Size refuses a size over the limit.
func Size(size, most int64) error {
	if size <= most {
		return nil
	}
	return &Error{Reason: fmt.Sprintf("it has %s bytes, and the limit is %s", humanize.Comma(size), humanize.Comma(most))}
}

func read(path string, size, most int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	b := make([]byte, 0, size+512)
	for {
		n, err := f.Read(b[len(b):cap(b)])
		b = b[:len(b)+n]
		if int64(len(b)) > most {
			return nil, &Error{Reason: "it has more than " + humanize.Comma(most) + " bytes"}
		}
		if err == io.EOF {
			return b, nil
		}
		if err != nil {
			return nil, err
		}
		if len(b) == cap(b) {
			b = append(b, 0)[:len(b)]
		}
	}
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
