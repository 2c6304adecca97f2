//go:build !race

package isolated

import (
	"fmt"
	"os"
	"syscall"
)

// limitAddresses limits the address space, so that the kernel denies a single large allocation that watchMemory would notice too late. The
// limit is set relative to the current size of the address space, because the Go runtime reserves a lot of address space that it never
// uses.
func limitAddresses() {
	var pages uint64
	sizes, _ := os.ReadFile("/proc/self/statm")
	if _, err := fmt.Sscan(string(sizes), &pages); err == nil {
		most := pages*uint64(os.Getpagesize()) + 3*Memory
		_ = syscall.Setrlimit(syscall.RLIMIT_AS, &syscall.Rlimit{Cur: most, Max: most}) // the error is ignored, because Setrlimit fails if a lower limit is already in effect
	}
}
