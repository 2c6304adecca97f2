// Package heap lets a function use the memory that is paid for anyway, and collect garbage a quarter as often. A function's main imports
// it for that. As it needs next to nothing it is initialized before AWS's clients, whose tables would else be worth a first collection.
// Who sets GOGC or GOMEMLIMIT decides alone.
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
	debug.SetMemoryLimit(megabytes << 20 * 3 / 4) // the rest is for the program itself, and for what it starts
}
