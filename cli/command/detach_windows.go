package command

import (
	"syscall"

	"golang.org/x/sys/windows"
)

// ownSession gives a process a hidden console of its own, so that it survives Ctrl-C and the closing of the user's console.
func ownSession() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: windows.CREATE_NEW_PROCESS_GROUP | windows.CREATE_NO_WINDOW}
}
