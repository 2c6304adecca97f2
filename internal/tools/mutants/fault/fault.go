// Package fault has the functions that replace operators in an instrumented test binary. Each process can enable one fault.
package fault

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"sync"
)

// These environment variables control a test. Chosen has the number of the fault to enable. Listed names a file in which the test instead
// lists the faults that would have changed a value.
const (
	Chosen = "SLIPWAY_FAULT"
	Listed = "SLIPWAY_FAULTS_MET"
)

var (
	chosen, _ = strconv.Atoi(os.Getenv(Chosen))
	list      = os.Getenv(Listed)
	met       sync.Map
)

// On reports whether fault n is enabled in this process. It is called only where the fault would make a difference.
func On(n int) bool {
	if list == "" {
		return n == chosen
	}
	if _, again := met.LoadOrStore(n, true); !again {
		f, err := os.OpenFile(list, os.O_APPEND|os.O_WRONLY, 0)
		if err != nil {
			panic(err)
		}
		defer f.Close()
		fmt.Fprintln(f, n)
	}
	return false
}

// Compare returns a op b. Fault n negates the result, and fault n+1 moves the boundary.
func Compare[T cmp.Ordered](n int, a T, op string, b T) bool {
	if a == b {
		return (len(op) == 2) != (On(n) || On(n+1))
	}
	return (a < b) == (op[0] == '<') != On(n)
}

type number interface {
	~int | ~int8 | ~int16 | ~int32 | ~int64 | ~uint | ~uint8 | ~uint16 | ~uint32 | ~uint64 | ~float32 | ~float64
}

// Compute returns a op b. With fault n it uses the operator wrong instead.
func Compute[T number](n int, a T, op, wrong string, b T) T {
	if On(n) {
		op = wrong
	}
	switch op {
	case "+":
		return a + b
	case "-":
		return a - b
	case "*":
		return a * b
	case "/":
		return a / b
	}
	return a - a/b*b
}
