// The planner function starts runs, schedules their operations in waves, and closes the runs. Its payload is run.PlannerInput. Package
// controlplane defines its environment variables.
package main

import (
	"log/slog"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/internal/feature/planpolicy"
	_ "github.com/slipway-cdk/slipway/internal/util/heap"
	"github.com/slipway-cdk/slipway/pkg/controlplane"
)

func main() {
	controlplane.ServeOn(func(cfg aws.Config, env controlplane.Environment, logger *slog.Logger) (*controlplane.Plane, error) {
		p := controlplane.New(cfg, env, logger)
		p.Engine.Judge = planpolicy.Judge
		return p, nil
	}, (*controlplane.Plane).Planner)
}
