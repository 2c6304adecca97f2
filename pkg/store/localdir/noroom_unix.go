//go:build !windows

package localdir

import "syscall"

// noRoom returns the errors for a full disk, an exceeded quota and an exceeded file size limit.
func noRoom() []error { return []error{syscall.ENOSPC, syscall.EDQUOT, syscall.EFBIG} }
