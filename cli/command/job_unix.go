//go:build !windows

package command

import "golang.org/x/sys/unix"

// leadsProcessGroup reports whether this process leads a process group in the session of another process, such as an interactive shell.
func leadsProcessGroup() bool {
	session, err := unix.Getsid(0)
	return err == nil && unix.Getpgrp() == unix.Getpid() && session != unix.Getpid()
}
