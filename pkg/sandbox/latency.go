package sandbox

import (
	"fmt"
	"hash/fnv"
	"strconv"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// route says which API a request uses: Cloud Control, a service's own API, or a custom resource's handler. The simulated latency depends on
// it.
type route string

const (
	routeCloudControl route = "cc-api"
	routeDirect       route = "sdk"
	routeCustom       route = "custom"
)

// opStabilize is a pseudo-operation in the table of latencies. Its latency is the extra time that a resource needs to stabilize after a
// create or update. CloudFormation waits for this stabilization.
const opStabilize = "SETTLE"

// opUsable is another pseudo-operation. If a type has a row for it, its latency is that of a create or update whose caller waits only until
// the resource accepts calls.
const opUsable = "USABLE"

// Operations, as Cloud Control names them.
const (
	opCreate = "CREATE"
	opUpdate = "UPDATE"
	opDelete = "DELETE"
)

var latencyTable = resourcetype.LatencyTable

// span holds the median and the 90th percentile of the time that an operation takes.
type span struct{ p50, p90 time.Duration }

// latencies maps a type, an operation and an API to the latency percentiles. The type "*" holds the defaults.
type latencies map[string]span

func latencyKey(typeName, op string, r route) string { return typeName + " " + op + " " + string(r) }

// parseLatencies reads the embedded table: type, operation, route, p50 and p90 in milliseconds, tab-separated.
func parseLatencies(table string) (latencies, error) {
	out := latencies{}
	for n, line := range strings.Split(table, "\n") {
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		f := strings.Split(line, "\t")
		if len(f) != 5 {
			return nil, fmt.Errorf("latency table, line %d: %d fields instead of 5", n+1, len(f))
		}
		p50, err := strconv.Atoi(f[3])
		if err != nil {
			return nil, fmt.Errorf("latency table, line %d: %w", n+1, err)
		}
		p90, err := strconv.Atoi(f[4])
		if err != nil {
			return nil, fmt.Errorf("latency table, line %d: %w", n+1, err)
		}
		out[latencyKey(f[0], f[1], route(f[2]))] = span{ms(p50), ms(p90)}
	}
	return out, nil
}

func ms(n int) time.Duration { return time.Duration(n) * time.Millisecond }

func (l latencies) of(typeName, op string, r route) span {
	if s, ok := l[latencyKey(typeName, op, r)]; ok {
		return s
	}
	return l[latencyKey("*", op, r)]
}

// awaited returns the operation or pseudo-operation whose latency a caller waits for.
func (l latencies) awaited(typeName, op string, r route, noWait bool) string {
	if _, early := l[latencyKey(typeName, opUsable, r)]; early && noWait && op != opDelete {
		return opUsable
	}
	return op
}

// sample draws one latency between p50 and p90. The draw depends on the seed and the key alone, so one seed gives the same times
// regardless of the order of the requests.
func (l latencies) sample(typeName, op string, r route, seed uint64, key string) time.Duration {
	s := l.of(typeName, op, r)
	h := fnv.New64a()
	fmt.Fprintf(h, "%d\x00%s\x00%s\x00%s", seed, typeName, op, key)
	// FNV's high bits vary little between similar keys, so mix the high and low bits.
	x := h.Sum64()
	x ^= x >> 33
	x *= 0xff51afd7ed558ccd
	x ^= x >> 33
	return s.p50 + time.Duration(float64(s.p90-s.p50)*float64(x>>11)/float64(1<<53))
}
