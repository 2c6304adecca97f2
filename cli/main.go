// Command cli is the same program as cli/slipway, which builds to a binary named slipway.
package main

import (
	"os"

	"github.com/slipway-cdk/slipway/cli/command"
)

func main() { os.Exit(command.Main()) }
