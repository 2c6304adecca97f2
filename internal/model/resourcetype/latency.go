package resourcetype

import (
	_ "embed"
	"strconv"
	"strings"
	"time"
)

// LatencyTable says how long operations take. Its header describes its columns and sources. The sandbox plays these times.
//
//go:embed latency.tsv
var LatencyTable string

// UsualDuration returns the median duration of an operation of LatencyTable through the service's own API, or 0 if it is not known.
func UsualDuration(typeName, operation string) time.Duration {
	_, row, _ := strings.Cut(LatencyTable, "\n"+typeName+"\t"+operation+"\tsdk\t")
	median, _, _ := strings.Cut(row, "\t")
	ms, _ := strconv.Atoi(median) // 0 without a row
	return time.Duration(ms) * time.Millisecond
}
