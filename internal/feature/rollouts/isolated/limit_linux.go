//go:build !race

package isolated

import (
	"fmt"
	"os"
	"syscall"
)

// limitAddresses has the kernel refuse what is taken in one piece, before watchMemory could look. Go has reserved much that it will
// never use, so the limit counts from there.
func limitAddresses() {
	var pages uint64
	sizes, _ := os.ReadFile("/proc/self/statm")
	if _, err := fmt.Sscan(string(sizes), &pages); err == nil {
		most := pages*uint64(os.Getpagesize()) + 3*Memory
		_ = syscall.Setrlimit(syscall.RLIMIT_AS, &syscall.Rlimit{Cur: most, Max: most}) // it fails where the limit is lower
	}
}
