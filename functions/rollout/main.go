// The rollout Lambda function executes rollouts, which deploy one cloud assembly to several environments. It checks each request against
// the admission policy (the rules for who may deploy what). To continue a rollout, it replays the completed steps from their recorded
// results, and then starts the next step. It also closes rollouts whose Step Functions execution has died.
//
// Its payload is durable.Input. Package controlplane defines its environment variables.
package main

import (
	_ "github.com/slipway-cdk/slipway/functions/internal/heap"
	"github.com/slipway-cdk/slipway/pkg/controlplane/rollouthost"
)

func main() { rollouthost.Serve() }
