package ecs

import (
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
)

// tasksOf says how far an ECS deployment has come, or "" if ECS does not list it yet.
func tasksOf(deployment mapped.Doc) string {
	if deployment == nil {
		return ""
	}
	return fmt.Sprintf("the ECS deployment has %d of %d tasks running, and %d failed",
		mapped.Int(deployment, "runningCount"), mapped.Int(deployment, "desiredCount"), mapped.Int(deployment, "failedTasks"))
}
