// The janitor function recovers runs whose execution has died: either the run in its payload, or all that it finds. Its payload is
// run.SettleInput. Package controlplane defines its environment variables.
package main

import (
	_ "github.com/slipway-cdk/slipway/internal/util/heap"
	"github.com/slipway-cdk/slipway/pkg/controlplane"
)

func main() { controlplane.Serve((*controlplane.Plane).Janitor) }
