// The janitor function recovers runs whose Step Functions execution has died. It handles either the run given in its payload, or every
// such run that it finds. Its payload is run.SettleInput. Package controlplane defines its environment variables.
package main

import (
	_ "github.com/slipway-cdk/slipway/functions/internal/heap"
	"github.com/slipway-cdk/slipway/pkg/controlplane"
)

func main() { controlplane.Serve((*controlplane.Plane).Janitor) }
