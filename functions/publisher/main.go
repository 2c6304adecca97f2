// The publisher function publishes one asset. Its payload is run.PublishInput. Package controlplane defines its environment variables.
package main

import (
	_ "github.com/slipway-cdk/slipway/functions/internal/heap"
	"github.com/slipway-cdk/slipway/pkg/controlplane"
)

func main() { controlplane.ServeOn(controlplane.ForAssets, (*controlplane.Plane).Publisher) }
