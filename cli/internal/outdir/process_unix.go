//go:build !windows

package outdir

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
)

// exists reports whether a process is running.
func exists(pid int) bool {
	// A container without an init process keeps the entry of a detached process that has ended.
	if stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)); strings.Contains(string(stat), ") Z ") {
		return false
	}
	err := syscall.Kill(pid, 0)
	return err == nil || errors.Is(err, os.ErrPermission)
}
