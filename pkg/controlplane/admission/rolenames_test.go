package admission

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestARoleNameAppliesOnlyToListedAccounts(t *testing.T) {
	parse := func(accounts, role string) (Policy, error) {
		return ParsePolicy([]byte(`{"version": 1, "rules": [{"principals": ["*"], "stacks": ["*"], "accounts": [` + accounts + `], "roles": [` + role + `]}]}`))
	}
	const listed, named = `"111111111111", "222222222222"`, `{"name": "team/deploy", "externalId": "made-up"}`
	p, err := parse(listed, named)
	if err != nil {
		t.Fatal(err)
	}
	for account, allowed := range map[string]bool{"111111111111": true, "222222222222": true, "333333333333": false} {
		role, refusal := p.Decide(Ask{Who: Who{Principal: "AIDA"}, Command: runlog.CommandDeploy, Stack: addrs.StackRef{Account: account, Name: "web"}, Own: account})
		want := acting.Role{ARN: "arn:aws:iam::" + account + ":role/team/deploy", ExternalID: "made-up"}
		if (refusal == nil) != allowed || allowed && *role != want {
			t.Errorf("account %s gets %v, %v; want it allowed: %t", account, role, refusal, allowed)
		}
	}
	for _, c := range [][2]string{
		{"", named}, {`"*"`, named}, {listed + `, "11111111111?"`, named}, {listed, `{"name": "deploy-*"}`}, {listed, `"deploy"`},
		{listed, `{"name": "deploy", "arn": "arn:aws:iam::111111111111:role/deploy"}`},
	} {
		if _, err := parse(c[0], c[1]); err == nil {
			t.Errorf("the accounts [%s] with the role %s are accepted, want an error", c[0], c[1])
		}
	}
}
