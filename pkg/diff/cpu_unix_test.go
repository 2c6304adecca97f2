//go:build unix

package diff

import (
	"syscall"
	"time"
)

// cpuTime returns the CPU time that this process has used, which does not depend on the machine's load.
func cpuTime() time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		panic(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
