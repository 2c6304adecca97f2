// Package fault supports mutation testing. In a test binary, calls to its functions take the place of operators such as < and +. Each call
// can be switched at run time to use a wrong operator (a fault).
package fault

import (
	"cmp"
	"fmt"
	"os"
	"sync/atomic"
)

// The mutation tester and a test binary communicate through these two files. The tester writes Switches, which has one byte per fault (a
// wrong operator). The byte is 1 if the fault is enabled. The binary appends a fault's number to Reached if the fault changes a value, or
// would do so if it were enabled.
const (
	Switches = "/switches"
	Reached  = "/reached"
)

// dir is the directory that contains the Switches and Reached files. It is set at link time, because some tests re-execute their own
// binary with an empty environment.
var dir string

var (
	switches = readSwitches()
	reached  = make([]atomic.Bool, len(switches))
)

func readSwitches() []byte {
	if dir == "" {
		return nil
	}
	text, err := os.ReadFile(dir + Switches)
	if err != nil {
		panic(err)
	}
	return text
}

// On reports whether fault n is enabled in this process. It is called only where the fault would make a difference.
func On(n int) bool {
	if n >= len(switches) {
		return false
	}
	if !reached[n].Swap(true) {
		f, err := os.OpenFile(dir+Reached, os.O_APPEND|os.O_WRONLY, 0)
		if err != nil {
			panic(err)
		}
		defer f.Close()
		fmt.Fprintln(f, n)
	}
	return switches[n] == 1
}

// Compare returns a op b. Fault n negates the result. Fault n+1 shifts the boundary, for example from < to <=.
func Compare[T cmp.Ordered](n int, a T, op string, b T) bool {
	if a == b {
		return (len(op) == 2) != (On(n) || On(n+1))
	}
	return (a < b) == (op[0] == '<') != On(n)
}

type number interface {
	~int | ~int8 | ~int16 | ~int32 | ~int64 | ~uint | ~uint8 | ~uint16 | ~uint32 | ~uint64 | ~float32 | ~float64
}

// Compute returns a op b. If fault n is enabled, the operator in the "wrong" parameter replaces op.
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
