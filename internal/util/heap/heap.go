// Package heap tunes the garbage collector for Lambda, where the memory is paid for whether it is used or not. It makes collections a
// quarter as frequent. A function's main package imports it for this side effect.
//
// The package has almost no dependencies, so it is initialized before the AWS clients, whose tables would otherwise trigger a first
// collection. It does nothing if GOGC or GOMEMLIMIT is set.
package heap

import (
	"os"
	"runtime/debug"
	"strconv"
)

func init() { tune() }

func tune() {
	megabytes, err := strconv.ParseInt(os.Getenv("AWS_LAMBDA_FUNCTION_MEMORY_SIZE"), 10, 32)
	if err != nil || os.Getenv("GOGC")+os.Getenv("GOMEMLIMIT") != "" {
		return
	}
	debug.SetGCPercent(400)
	debug.SetMemoryLimit(megabytes << 20 * 3 / 4) // the rest is for the binary itself and for child processes
}
