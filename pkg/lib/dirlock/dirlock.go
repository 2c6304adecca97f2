// Package dirlock lets the processes of one machine take turns at a short change in a directory.
package dirlock

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"runtime"

	"github.com/gofrs/flock"
)

// Lock waits for its turn, and leaves no file in dir, which must be absolute. On a file system without locks it returns at once.
func Lock(dir string) (unlock func()) {
	lock := flock.New(dir, flock.SetFlag(os.O_RDONLY))
	if runtime.GOOS == "windows" { // Windows can't lock a directory.
		lock = flock.New(filepath.Join(os.TempDir(), fmt.Sprintf("slipway-%.8x.lock", sha256.Sum256([]byte(dir)))))
	}
	_ = lock.Lock()
	return func() { _ = lock.Close() }
}
