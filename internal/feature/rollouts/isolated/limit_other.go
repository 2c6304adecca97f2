//go:build !linux || race

package isolated

// limitAddresses does nothing here, so only watchMemory applies. Other kernels have no such limit, and the race detector maps more memory
// than any limit would allow.
func limitAddresses() {}
