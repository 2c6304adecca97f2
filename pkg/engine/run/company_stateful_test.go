package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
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
			sub := run.Submission{Command: runlog.CommandDeploy, Options: request.Options{NoCloudFormation: !planned}}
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

// A deployment of two stacks plans each of them again in its own run, which has no plans of nested stacks.
func TestARemovedNestedStackNeedsAnApprovalOnlyForItsData(t *testing.T) {
	deploy := func(c *company, inner object) string {
		web := object{"A": showing("old")}
		if inner != nil {
			web["Inner"] = object{
				"Type": "AWS::CloudFormation::Stack", "Metadata": object{"aws:asset:path": "inner.json"},
				"Properties": object{"TemplateURL": "https://assets.s3.amazonaws.com/inner.json"},
			}
		}
		files := filesOf(map[string]object{"config": one("A", showing("old")), "web": resources(web)})
		files["inner.json"] = encoded(one("B", inner))
		asm := c.assemblyOf(files)
		return must(c.as(ann).Submit(c.Context(), asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy}))(c)
	}
	inCompany(t, 1000, whenStateful, func(c *company) {
		c.succeeds(deploy(c, topic(object{})))
		c.succeeds(deploy(c, nil))
		c.succeeds(deploy(c, object{"Type": "AWS::SQS::Queue"}))
		id := deploy(c, nil)
		c.waiting(id)
		must(c.review(olivia, id, approval.Approve))(c)
		c.succeeds(id)
	})
}
