package run_test

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// view returns the response to a query of the console as JSON, or its error.
func (c *company) view(who string, q stackview.Query) string {
	response, err := c.as(who).Capabilities().Queries.View(c.Context(), q)
	if err != nil {
		return err.Error()
	}
	return string(encoded(response))
}

func TestTheConsoleGetsNamesUnderAnyRuleAndValuesUnderStatePull(t *testing.T) {
	const secret, puller, namer = "correct-horse", "AIDAPULLER", "AIDANAMER"
	policy := `{"version": 1, "rules": [{"principals": ["AIDAADMIN"], "stacks": ["*"]},
		{"principals": ["AIDAPULLER"], "stacks": ["prod"], "commands": ["state-pull"]},
		{"principals": ["AIDANAMER"], "stacks": ["prod"], "approval": {"by": ["AROAOPS:*"]}},
		{"principals": ["AIDANAMER", "AIDAMALLORY"], "stacks": ["toy"], "commands": ["state-pull"]},
		{"principals": ["AIDAMALLORY"], "stacks": ["*"], "regions": ["us-*"], "commands": ["state-pull"]}]}`
	inCompany(t, 1000, policy, func(c *company) {
		var last string
		for _, value := range []string{prodOnly, prodOnly + "-next"} {
			template := two(value)
			template["Parameters"] = object{"Key": object{"Type": "String", "NoEcho": true, "Default": secret}, "Size": object{"Type": "String", "Default": prodOnly}}
			template["Outputs"] = object{"Note": object{"Value": prodOnly, "Export": object{"Name": "prod:note"}}, "Key": object{"Value": ref("Key")}}
			last = c.children(c.succeeds(c.requestDeploy(admin, "prod", template)).RunID)["prod"].RunID
		}
		c.succeeds(c.requestDeploy(admin, "hidden", resources(object{"A": showing(object{"Fn::ImportValue": "prod:note"})})))
		prod := []addrs.StackRef{stackRef("prod")}
		for _, q := range []struct {
			stackview.Query
			// name is returned to callers with any rule for the stack. values is true if a response can have values.
			name   string
			values bool
		}{
			{stackview.Query{Subject: stackview.List, Stacks: prod}, `"name":"prod"`, false},
			{stackview.Query{Subject: stackview.Details, Stacks: prod}, `"name":"Note"`, true},
			{stackview.Query{Subject: stackview.Importers, Stacks: prod}, `"name":"prod:note"`, false},
			{stackview.Query{Subject: stackview.Template, Stacks: prod}, "", true},
			{stackview.Query{Subject: stackview.Changes, Runs: []string{last}}, "", true},
		} {
			for _, who := range []string{puller, namer, mallory} {
				got := c.view(who, q.Query)
				if strings.Contains(got, prodOnly) != (q.values && who == puller) || q.name != "" && strings.Contains(got, q.name) != (who != mallory) ||
					strings.Contains(got, secret) || strings.Contains(got, "hidden") {
					c.Errorf("%s's query for %s has returned %s", who, q.Subject, got)
				}
			}
		}
		for _, who := range []string{namer, mallory} {
			equal(c, false, strings.Contains(c.readable(who), prodOnly), who+" can read a value of prod: %v")
		}
		approver := must(c.as(olivia).Capabilities().Queries.View(c.Context(), stackview.Query{Subject: stackview.List, Stacks: prod}))(c)
		equal(c, `{"stacks":[],"approves":`+string(encoded(prod))+`}`, string(encoded(approver.List)), "an approver without a rule gets %s")
		for _, q := range []stackview.Query{{}, {Subject: stackview.Details}, {Subject: stackview.Check, Stacks: make([]addrs.StackRef, stackview.MaxReads+1)}} {
			equal(c, true, strings.Contains(c.view(puller, q), "not valid"), "a bad query is refused: %v")
		}
	})
}

func TestAnApprovalCoversOnlyThePlansThatWereShown(t *testing.T) {
	policy := func(approverOfData string) string {
		return `{"version": 1, "rules": [{"principals": ["AROADEV:*"], "stacks": ["web"], "approval": {"by": ["AROAOPS:*"]}},
			{"principals": ["AROADEV:*"], "stacks": ["data"], "approval": {"by": ["` + approverOfData + `"]}}]}`
	}
	inCompany(t, 1000, policy("AIDADBA"), func(c *company) {
		asm := c.synthesize(map[string]object{"web": two("web"), "data": two("data")})
		id := must(c.as(ann).Submit(c.Context(), asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy}))(c)
		c.waiting(id)
		approve := func(shown approval.Request) error {
			_, err := c.as(olivia).Capabilities().Queries.Review(c.Context(), id, "", approval.Decision{Verdict: approval.Approve, Digest: shown.Digest})
			return err
		}
		shown := must(c.review(olivia, id, ""))(c)
		c.setPolicy(policy("AROAOPS:*"))
		if err := approve(shown); err == nil || !strings.Contains(err.Error(), "not for the plan") {
			c.Fatalf("the approval of one stack's plan, which would now cover two, has returned %v", err)
		}
		c.waiting(id)
		equal(c, nil, approve(must(c.review(olivia, id, ""))(c)), "approving both plans: %v")
		c.succeeds(id)
	})
}
