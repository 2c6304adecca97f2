package views

import (
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
)

// Heading returns the rollout's status for the heading of a report, such as "NEEDS APPROVAL" or "PARTIAL (superseded)".
func (r *RolloutDocument) Heading() string {
	if eventlog.HasReason(r.Failure, codes.Superseded) {
		return statusOf(r.Summary) + " (superseded)"
	}
	return statusOf(r.Summary)
}
