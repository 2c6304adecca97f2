//go:build !linux || race

package isolated

// limitAddresses leaves it to watchMemory: other kernels have no such limit, and the race detector maps more than any limit.
func limitAddresses() {}
