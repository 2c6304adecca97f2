// The rollout function checks rollout requests against the admission policy, advances rollouts by replaying them, and closes rollouts
// whose Step Functions execution has died. Its payload is durable.Input. Package controlplane defines its environment variables.
package main

import (
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/hosted"
	_ "github.com/slipway-cdk/slipway/internal/util/heap"
)

func main() { hosted.Serve() }
