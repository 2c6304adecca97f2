package outdir

import (
	"errors"

	"golang.org/x/sys/windows"
)

// exists reports whether a process is running. A process of another user may deny access. One that has ended can still be opened while
// anything has a handle to it.
func exists(pid int) bool {
	process, err := windows.OpenProcess(windows.SYNCHRONIZE, false, uint32(pid))
	if err != nil {
		return errors.Is(err, windows.ERROR_ACCESS_DENIED)
	}
	defer windows.CloseHandle(process) //nolint:errcheck // it only frees a handle
	event, err := windows.WaitForSingleObject(process, 0)
	return err != nil || event != windows.WAIT_OBJECT_0
}
