package sandbox

import (
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/provider"
)

var embeddedLatencies = sync.OnceValue(func() latencies {
	l, _ := parseLatencies(latencyTable) // no sandbox opens with a table that can't be read
	return l
})

// Latency tells what half of the operations (CREATE, UPDATE, DELETE) on a type take at most by a route, and nine of ten.
func Latency(typeName, operation, by string, wait provider.WaitMode) (typical, slow time.Duration) {
	if provider.IsCustom(typeName) {
		by = string(routeCustom)
	}
	s := embeddedLatencies().of(typeName, operation, route(by))
	if wait == provider.WaitFull && operation != opDelete {
		more := embeddedLatencies().of(typeName, opSettle, route(by))
		s.p50, s.p90 = s.p50+more.p50, s.p90+more.p90
	}
	return s.p50, s.p90
}

// typical has every operation take its median.
func (l latencies) typical() {
	for key, s := range l {
		l[key] = span{s.p50, s.p50}
	}
}
