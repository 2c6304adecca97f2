//go:build !unix

package diff

import (
	"time"
)

// cpuTime falls back to wall-clock time on platforms that don't report a process's CPU time.
func cpuTime() time.Duration { return time.Duration(time.Now().UnixNano()) }
