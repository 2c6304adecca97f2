// Package sample thins out sweeps. A sweep is a test that repeats one check for every crash point, seed or corpus file.
//
// A plain `go test` runs every case, and so does CI. With SLIPWAY_TEST_SAMPLE=N a sweep runs every Nth case, which is what
// `make test` and the race detector use. SLIPWAY_TEST_SEED chooses the cases: N consecutive seeds cover them all.
package sample

import (
	"hash/crc32"
	"os"
	"strconv"
	"testing"
)

const (
	strideVariable = "SLIPWAY_TEST_SAMPLE"
	seedVariable   = "SLIPWAY_TEST_SEED"
)

// Has reports whether case i of a sweep with n cases is in the sample. The sample of a sweep that has cases is never empty.
func Has(t testing.TB, i, n int) bool {
	t.Helper()
	stride := max(1, min(number(t, strideVariable), uint64(n)))
	// The test's name is part of the offset, so that different sweeps over the same list take different cases.
	offset := uint64(crc32.ChecksumIEEE([]byte(t.Name()))) + number(t, seedVariable)
	return (uint64(i)+offset)%stride == 0
}

// Of returns the cases that are in the sample.
func Of[T any](t testing.TB, cases []T) []T {
	t.Helper()
	var taken []T
	for i, c := range cases {
		if Has(t, i, len(cases)) {
			taken = append(taken, c)
		}
	}
	return taken
}

// Count returns how many of n interchangeable cases, such as random ones, are in the sample.
func Count(t testing.TB, n int) int {
	t.Helper()
	return len(Of(t, make([]struct{}, n)))
}

func number(t testing.TB, variable string) uint64 {
	t.Helper()
	text := os.Getenv(variable)
	if text == "" {
		return 0
	}
	n, err := strconv.ParseUint(text, 10, 63)
	if err != nil {
		t.Fatalf("%s must be a whole number, not %q", variable, text)
	}
	return n
}
