//go:build !race

package durable

import "testing"

// The test relies on the process's address space limit to stop the driver script. A build with the race detector has no such limit, and
// would really allocate 16 GB.
func TestADriverWithOneHugeAllocationFailsWithItsSourceLocation(t *testing.T) {
	driverFails(t, "[0] * 1000000000", "program_too_large", "own.star:2:9")
}
