// The rollout function admits messages about rollouts, advances them by replay, and closes out those whose execution has died. Its
// payload is durable.Input, its environment that of package controlplane.
package main

import (
	_ "github.com/slipway-cdk/slipway/internal/heap"
	"github.com/slipway-cdk/slipway/internal/rollouts/hosted"
)

func main() { hosted.Serve() }
