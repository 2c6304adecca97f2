package cachedir

import (
	"io/fs"
	"os"
)

// isWritable reports whether files can be created in a directory. It tries, because the mode of a file says nothing about its ACL.
func isWritable(dir string) bool {
	probe, err := os.CreateTemp(dir, ".slipway-probe-")
	if err != nil {
		return false
	}

	probe.Close()
	os.Remove(probe.Name())
	return true
}

// isPrivate is always true, because each user of Windows has their own temporary directory.
func isPrivate(fs.FileInfo) bool { return true }
