package localdir

import "syscall"

// noRoom returns the errors for a full disk and an exceeded quota: ERROR_HANDLE_DISK_FULL, ERROR_DISK_FULL and ERROR_DISK_QUOTA_EXCEEDED
// (https://learn.microsoft.com/windows/win32/debug/system-error-codes).
func noRoom() []error { return []error{syscall.Errno(39), syscall.Errno(112), syscall.Errno(1295)} }
