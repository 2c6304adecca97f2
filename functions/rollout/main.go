// The rollout function runs rollouts, which deploy one cloud assembly to several environments. It checks each request against the admission
// policy. It advances a rollout by replaying the steps so far from their recorded results. It also closes rollouts whose Step Functions
// execution has died. Its payload is durable.Input. Package controlplane defines its environment variables.
package main

import (
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/hosted"
	_ "github.com/slipway-cdk/slipway/internal/util/heap"
)

func main() { hosted.Serve() }
