// Package sample lets a long test run only a subset of its cases. It is for tests that repeat one check for every crash point, seed or
// corpus file.
//
// A plain `go test` runs every case, and so does the nightly workflow. With SLIPWAY_TEST_SAMPLE=N, such a test runs every Nth case.
// `make test` and CI use this setting. SLIPWAY_TEST_SEED selects which cases run, and N consecutive seeds cover all of them. It
// also seeds the tests that make random choices, so those choices change only when the seed changes.
package sample

import (
	"hash/crc32"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"time"
)

const (
	strideVariable = "SLIPWAY_TEST_SAMPLE"
	seedVariable   = "SLIPWAY_TEST_SEED"
	quickVariable  = "SLIPWAY_TEST_QUICK"
)

// Has reports whether a test with n cases should run case i. If n is positive, at least one case is selected.
func Has(t testing.TB, i, n int) bool {
	t.Helper()
	stride := max(1, min(number(t, strideVariable), uint64(n)))
	// The offset depends on the test's name, so that different tests sample different cases from the same list.
	offset := uint64(crc32.ChecksumIEEE([]byte(t.Name()))) + Seed(t)
	return (uint64(i)+offset)%stride == 0
}

// Of returns the test cases that should run. That is all of them, unless SLIPWAY_TEST_SAMPLE=N selects every Nth case.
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

// Count returns how many of n cases a test should run. Use it when the cases are interchangeable, for example because they are random.
func Count(t testing.TB, n int) int {
	t.Helper()
	return len(Of(t, make([]struct{}, n)))
}

// Few is like Of, but returns every case under the race detector. It is for a short list, of which each case may have its own race.
func Few[T any](t testing.TB, cases []T) []T {
	t.Helper()
	if raceDetector {
		return cases
	}
	return Of(t, cases)
}

// Fewer is like Count, but returns n under the race detector.
func Fewer(t testing.TB, n int) int {
	t.Helper()
	return len(Few(t, make([]struct{}, n)))
}

// Partial reports whether this run takes a sample, and not every case.
func Partial(t testing.TB) bool {
	t.Helper()
	return number(t, strideVariable) > 1
}

// Slow skips a slow test in a plain `make test`, which sets SLIPWAY_TEST_QUICK=1. The test still runs with SAMPLE=1, with PACKAGES, and
// with SLOW=1, which CI sets. Call it in a test whose sample takes more than about a processor second.
func Slow(t testing.TB) {
	t.Helper()
	if number(t, quickVariable) > 0 {
		t.Skip("this test is slow; `make test` runs it with SLOW=1, or if PACKAGES names its package")
	}
}

// Seed returns the random seed for the tests. It comes from SLIPWAY_TEST_SEED, and is 0 by default.
func Seed(t testing.TB) uint64 {
	t.Helper()
	return number(t, seedVariable)
}

// Durations returns a function that picks random durations below a limit. The sequence of durations depends only on the seed and the
// test's name.
func Durations(t testing.TB) func(limit time.Duration) time.Duration {
	t.Helper()
	random := rand.New(rand.NewPCG(Seed(t), uint64(crc32.ChecksumIEEE([]byte(t.Name())))))
	return func(limit time.Duration) time.Duration { return time.Duration(random.Float64() * float64(limit)) }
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
