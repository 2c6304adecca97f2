//go:build unix

// Package fifo creates the named pipes through which Slipway communicates with the processes of an app.
package fifo

import (
	"os"
	"syscall"
)

// Open creates a named pipe and opens it with the given flags, which must not make it wait for the other end.
func Open(path string, flags int) (*os.File, error) {
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		return nil, err
	}
	return os.OpenFile(path, flags, 0)
}
