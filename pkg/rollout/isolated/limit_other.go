//go:build !linux || race

package isolated

// limitAddresses does nothing in this build, so only watchMemory limits memory. Kernels other than Linux have no address space limit, and
// the race detector maps more memory than any limit would allow.
func limitAddresses() {}
