package run_test

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestALossWaitsForTheApprovalOfARule(t *testing.T) {
	withQueue := resources(object{"A": showing("one"), "Jobs": object{"Type": "AWS::SQS::Queue"}})
	without := resources(object{"A": showing("one")})
	allowed := run.Submission{Command: runlog.CommandDeploy, Options: request.Options{AllowChange: []string{"stateful=web/Jobs"}}}

	for name, test := range map[string]struct {
		when   string
		remove func(c *company) (runID string)
	}{
		"although when does not select it": {"broadening", func(c *company) string { return c.requestDeploy(ann, "web", without) }},
		"also from an inbox": {"broadening", func(c *company) string {
			return c.drop("inbox/ci/app.zip", map[string]object{"web": without}, c.StartExecution)
		}},
		"although the caller allows it": {"stateful", func(c *company) string { return c.request(ann, "web", without, allowed) }},
	} {
		t.Run(name, func(t *testing.T) {
			inCompany(t, 1000, guardedBy(`{"by": ["AROAOPS:*"], "when": ["`+test.when+`"]}`), func(c *company) {
				c.succeeds(c.requestDeploy(ann, "web", withQueue))
				before := c.stateOf("web")

				id := c.waiting(test.remove(c)).RunID
				equal(c, before, c.stateOf("web"), "the state before the approval: %v")

				must(c.review(olivia, id, approval.Approve))(c)
				c.succeeds(id)
				equal(c, false, strings.Contains(c.stateOf("web"), "AWS::SQS::Queue"), "the state has the queue after the approval: %v")
			})
		})
	}
}
