package command

import (
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// initialMemoryLimit is the initial soft memory limit. The garbage collector runs more often as the process approaches it.
const initialMemoryLimit = 270 << 20

// large is the size of the live heap above which garbage collection is expensive. Above this size, saveMemory raises GOGC, so that the heap
// can grow up to the memory limit between collections.
const large = 40 << 20

// saveMemory limits memory use for large stacks to about 1.5 times the live heap. Go's default is twice the live heap, but Slipway runs on
// laptops and in small containers. saveMemory does nothing if GOMEMLIMIT is set.
func saveMemory() {
	if os.Getenv("GOMEMLIMIT") != "" {
		return
	}
	debug.SetMemoryLimit(initialMemoryLimit)
	go func() {
		limit := int64(initialMemoryLimit)
		rarely := os.Getenv("GOGC") != ""
		live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		for range time.Tick(time.Second / 4) {
			metrics.Read(live)
			needed := int64(live[0].Value.Uint64())
			if needed > large && !rarely {
				rarely = true
				debug.SetGCPercent(400)
			}
			// Keep the limit well above the live heap, or the collector would run constantly.
			if needed*5/4 > limit {
				limit = needed * 3 / 2
				debug.SetMemoryLimit(limit)
			}
		}
	}()
}
