package resourcetype

import (
	_ "embed"
	"strconv"
	"strings"
	"time"
)

// LatencyTable says how long operations take. Its header describes its columns and sources. The sandbox simulates these durations.
//
//go:embed latency.tsv
var LatencyTable string

// UsualDuration returns the median time that an operation takes through the service's own API, according to LatencyTable. It returns 0 if
// the time is not known.
func UsualDuration(typeName, operation string) time.Duration {
	_, row, _ := strings.Cut(LatencyTable, "\n"+typeName+"\t"+operation+"\tsdk\t")
	median, _, _ := strings.Cut(row, "\t")
	ms, _ := strconv.Atoi(median) // ms is 0 if the table has no row for the operation.
	return time.Duration(ms) * time.Millisecond
}
