//go:build !windows

package command

import "golang.org/x/sys/unix"

// leadsProcessGroup reports whether pid is the leader of this process's group, but not of its session. An interactive shell starts
// commands in that way, whereas the commands of a script stay in the script's process group.
func leadsProcessGroup(pid int) bool {
	session, err := unix.Getsid(0)
	return err == nil && unix.Getpgrp() == pid && session != pid
}
