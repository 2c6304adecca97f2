//go:build unix

package input_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/input"
)

func TestPipes(t *testing.T) {
	path := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := input.File(path, 1<<20); err == nil || !strings.Contains(err.Error(), "it is a named pipe and not a regular file") {
		t.Fatalf("got %v, want an error about a named pipe", err)
	}
	written := make(chan error, 1)
	go func() { written <- os.WriteFile(path, make([]byte, 100_000), 0) }()
	b, err := input.FileOrPipe(t.Context(), path, 1<<20)
	if err := errors.Join(err, <-written); err != nil || len(b) != 100_000 {
		t.Fatalf("%d bytes, %v", len(b), err)
	}
	ctx, cancel := context.WithCancelCause(t.Context())
	cause := errors.New("interrupted")
	cancel(cause)
	if _, err := input.FileOrPipe(ctx, path, 1<<20); !errors.Is(err, cause) {
		t.Fatalf("got %v, want %v", err, cause)
	}
	// Unblock the abandoned read, which still waits for a writer.
	if err := os.WriteFile(path, nil, 0); err != nil {
		t.Fatal(err)
	}
}
