package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/internal/core/approval"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

var whenStateful = guardedBy(`{"by": ["AROAOPS:*"], "when": ["stateful"]}`)

func TestAnApprovalCanBeLimitedToPlansThatPutDataAtRisk(t *testing.T) {
	inCompany(t, 1000, whenStateful, func(c *company) {
		jobs := object{"Type": "AWS::SQS::Queue", "DeletionPolicy": "Retain"}
		c.succeeds(c.requestDeploy(ann, "web", resources(object{"A": showing("old"), "B": topic(object{}), "Jobs": jobs})))
		c.succeeds(c.requestDeploy(ann, "web", resources(object{"A": showing("old"), "Jobs": jobs})))
		id := c.requestDeploy(ann, "web", resources(object{"A": showing("old")}))
		c.waiting(id)
		must(c.review(olivia, id, approval.Approve))(c)
		c.succeeds(id)
	})
}

func TestACallerCannotHideADuplicateStackFromItsApprovers(t *testing.T) {
	for _, planned := range []bool{false, true} {
		inCompany(t, 1000, whenStateful, func(c *company) {
			c.engine.CloudFormation = &cloudFormation{stacks: map[string]string{"web": "UPDATE_COMPLETE"}}
			sub := run.Submission{Command: runlog.CommandDeploy, Options: run.Options{NoCloudFormation: !planned}}
			if planned {
				sub.PlanRun = c.request(ann, "web", two("new"), run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy})
				c.succeeds(sub.PlanRun)
			}
			id := c.request(ann, "web", two("new"), sub)
			c.waiting(id)
			must(c.review(olivia, id, approval.Approve))(c)
			c.succeeds(id)
		})
	}
}
