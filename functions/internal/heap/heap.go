// Package heap tunes the garbage collector for Lambda, where memory is billed whether or not it is used. The package makes the collector
// run a quarter as often as by default. The main package of a Lambda function imports it for this side effect.
//
// This package has almost no dependencies, so Go initializes it before the AWS clients. Otherwise, allocating the clients' tables would
// trigger a first collection. The package does nothing if GOGC or GOMEMLIMIT is set.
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
	debug.SetMemoryLimit(megabytes << 20 * 3 / 4) // leave a quarter of the memory for the binary itself and for child processes
}
