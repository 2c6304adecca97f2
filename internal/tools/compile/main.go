// Compile compiles packages into Go's build cache, and shows how far it is. The go command itself is silent, and the AWS SDK takes minutes.
// The arguments are build flags and packages:
//
//	go run ./internal/tools/compile -tags localonly ./cli/slipway
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/slipway-cdk/slipway/pkg/setup/gobuild"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	reporter, end := gobuild.ToStderr("Compiling")
	err := gobuild.Tool{}.Compile(ctx, reporter, os.Args[1:]...)
	end()
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
