//go:build unix

package standby

import (
	"os"
	"syscall"
)

// openPipe creates a named pipe and opens it. It opens the pipe for reading too, so that it does not wait for a reader.
func openPipe(path string) (*os.File, error) {
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		return nil, err
	}
	return os.OpenFile(path, os.O_RDWR, 0)
}
