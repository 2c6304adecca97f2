// The rollout function admits messages about rollouts, advances them by replay, and closes out those whose execution has died. Its
// payload is durable.Input, its environment that of package controlplane.
package main

import (
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/hosted"
	_ "github.com/slipway-cdk/slipway/internal/util/heap"
)

func main() { hosted.Serve() }
