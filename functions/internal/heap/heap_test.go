package heap

import (
	"runtime/debug"
	"testing"
)

func TestAFunctionKeepsWithinItsMemory(t *testing.T) {
	const untouched = 1 << 40
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(untouched))
	for _, c := range []struct {
		size, gogc string
		percent    int
		limit      int64
	}{{"1024", "", 400, 768 << 20}, {"1024", "50", 100, untouched}, {"", "", 100, untouched}} {
		t.Setenv("AWS_LAMBDA_FUNCTION_MEMORY_SIZE", c.size)
		t.Setenv("GOGC", c.gogc)
		t.Setenv("GOMEMLIMIT", "")
		tune()
		if percent, limit := debug.SetGCPercent(100), debug.SetMemoryLimit(untouched); percent != c.percent || limit != c.limit {
			t.Errorf("%+v: %d %%, %d bytes", c, percent, limit)
		}
	}
}
