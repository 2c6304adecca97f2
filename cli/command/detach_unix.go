//go:build !windows

package command

import "syscall"

// ownSession starts a process in a new session, so that it survives Ctrl-C and the closing of the terminal.
func ownSession() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }
