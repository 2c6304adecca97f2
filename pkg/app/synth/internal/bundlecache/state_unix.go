//go:build unix

package bundlecache

import (
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// stateOf returns a text that changes whenever a file is written or replaced, and the file's change time. Unlike the modification time, no
// program can set that. Both are zero for a missing file, and a directory's text is constant.
func stateOf(path string) (state string, changed time.Time) {
	var info unix.Stat_t
	if unix.Stat(path, &info) != nil {
		return "", time.Time{}
	}

	changed = time.Unix(info.Ctim.Unix())
	if info.Mode&unix.S_IFMT == unix.S_IFDIR {
		return isDirectory, changed
	}
	return fmt.Sprint(info.Ino, info.Size, info.Mtim.Nano(), info.Ctim.Nano()), changed
}
