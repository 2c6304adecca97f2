package command

import (
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// roomy is how much memory the garbage collector may let the process take without working harder.
const roomy = 270 << 20

// large is the live heap from which on a collection is dear, and all that room is used between two.
const large = 40 << 20

// saveMemory lets a process that carries large stacks take about half as much again as it needs, and not twice that: it runs on laptops and
// in small containers. Who sets GOMEMLIMIT decides alone.
func saveMemory() {
	if os.Getenv("GOMEMLIMIT") != "" {
		return
	}
	debug.SetMemoryLimit(roomy)
	go func() {
		limit := int64(roomy)
		rarely := os.Getenv("GOGC") != ""
		live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		for range time.Tick(time.Second / 4) {
			metrics.Read(live)
			needed := int64(live[0].Value.Uint64())
			if needed > large && !rarely {
				rarely = true
				debug.SetGCPercent(400)
			}
			// The limit has to stay away from what is needed, or the collector would never rest.
			if needed*5/4 > limit {
				limit = needed * 3 / 2
				debug.SetMemoryLimit(limit)
			}
		}
	}()
}
