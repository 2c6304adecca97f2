package sandbox

import (
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

var embeddedLatencies = sync.OnceValue(func() latencies {
	l, _ := parseLatencies(latencyTable) // the error is ignored here, because Open parses the same table and reports it
	return l
})

// Latency returns the median and the 90th percentile duration of an operation (CREATE, UPDATE or DELETE) on a type. The argument "by" names
// the API that performs the operation: "cc-api" for Cloud Control, or "sdk" for the service's own API.
func Latency(typeName, operation, by string, wait provider.WaitMode) (typical, slow time.Duration) {
	if provider.IsCustom(typeName) {
		by = string(routeCustom)
	}
	awaited := embeddedLatencies().awaited(typeName, operation, route(by), wait == provider.WaitNone)
	s := embeddedLatencies().of(typeName, awaited, route(by))
	if wait == provider.WaitFull && operation != opDelete {
		more := embeddedLatencies().of(typeName, opStabilize, route(by))
		s.p50 = s.p50 + more.p50
		s.p90 = s.p90 + more.p90
	}
	return s.p50, s.p90
}

// typical sets every latency to its median.
func (l latencies) typical() {
	for key, s := range l {
		l[key] = span{s.p50, s.p50}
	}
}
