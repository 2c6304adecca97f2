// The rollout function admits messages about rollouts, advances rollouts by replay, and closes those whose execution has died. Its
// payload is durable.Input. Package controlplane defines its environment variables.
package main

import (
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/hosted"
	_ "github.com/slipway-cdk/slipway/internal/util/heap"
)

func main() { hosted.Serve() }
