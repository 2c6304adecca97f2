// The planner Lambda function starts each run (one execution of a command such as deploy), and closes it at the end. In between, it decides
// which resource operations can start next. Its payload is run.PlannerInput. Package controlplane defines its environment variables.
package main

import (
	"log/slog"

	"github.com/aws/aws-sdk-go-v2/aws"

	_ "github.com/slipway-cdk/slipway/functions/internal/heap"
	"github.com/slipway-cdk/slipway/pkg/controlplane"
	"github.com/slipway-cdk/slipway/pkg/plan/planpolicy"
)

func main() {
	controlplane.ServeOn(func(cfg aws.Config, env controlplane.Environment, logger *slog.Logger) (*controlplane.Plane, error) {
		p := controlplane.New(cfg, env, logger)
		p.Engine.Judge = planpolicy.Judge
		return p, nil
	}, (*controlplane.Plane).Planner)
}
