package command

import (
	"context"
	"testing"

	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/internal/testsupport/diffrole"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// unreadableLog has an open run of the stack Busy, which the role may not read.
type unreadableLog struct{ runlog.Store }

func (unreadableLog) ListRuns(_ context.Context, f runlog.Filter) ([]runlog.Header, error) {
	if f.Stack.Name == "" || f.Stack.Name == "Busy" {
		return nil, &smithy.GenericAPIError{Code: "AccessDenied"}
	}
	return nil, nil
}

func TestADiffNamesTheStacksWhoseOpenRunsItMayNotRead(t *testing.T) {
	warnings := unreadableRuns(t.Context(), unreadableLog{}, []plan.StackView{{Stack: "Idle"}, {Stack: "Busy"}})
	if len(warnings) != 1 || warnings[0].Stack != "Busy" || !isIncomplete(warnings) {
		t.Errorf("the warnings are %v, want one that makes the diff of Busy incomplete", warnings)
	}
}

func TestTheExampleRoleForDiffsReadsNoSecretEvenWithABroaderPolicy(t *testing.T) {
	own := diffrole.Policy(t, "../..", "123456789012")
	everything := iampolicy.New(iampolicy.Allow("", []string{"*"}, "*"))
	const bucket = "arn:aws:s3:::cdkd-state-123456789012/"
	via := func(service string) map[string][]string {
		return map[string][]string{"kms:ViaService": {service + ".eu-west-1.amazonaws.com"}}
	}
	for _, c := range []struct {
		call iampolicy.Call
		// alone is the result for the role as it is, and broader the result with a policy that allows everything.
		alone, broader bool
	}{
		{iampolicy.Call{Action: "s3:GetObject", Resource: bucket + "cdkd/web/eu-west-1/state.json"}, true, true},
		{iampolicy.Call{Action: "s3:GetObject", Resource: bucket + "cdkd/deployments/eu-west-1/state.json"}, true, true},
		{iampolicy.Call{Action: "s3:PutObject", Resource: bucket + "cdkd/web/eu-west-1/lock.json"}, false, true},
		{iampolicy.Call{Action: "kms:Decrypt", Resource: "key", Context: via("s3")}, false, true},
		{iampolicy.Call{Action: "ssm:GetParameter", Resource: "arn:aws:ssm:eu-west-1:123456789012:parameter/web/password"}, false, true},
		{call: iampolicy.Call{Action: "s3:GetObjectVersion", Resource: bucket + "cdkd/web/eu-west-1/state.json"}},
		{call: iampolicy.Call{Action: "s3:GetObject", Resource: bucket + "cdkd/web/eu-west-1/deployments/2026.jsonl"}},
		{call: iampolicy.Call{Action: "s3:GetObject", Resource: bucket + "custom-resource-responses/one.json"}},
		{call: iampolicy.Call{Action: "s3:GetObject", Resource: "arn:aws:s3:::slipway-responses-123456789012-us-east-1/custom-resource-responses/one.json"}},
		{call: iampolicy.Call{Action: "s3:GetObject", Resource: bucket + "slipway/runs/one/vault/entry"}},
		{call: iampolicy.Call{Action: "s3:GetObject", Resource: bucket + "slipway/log/runs/one/ops/Custom~1.json"}},
		{call: iampolicy.Call{Action: "s3:GetObject", Resource: bucket + "slipway/rollouts/kept/one/parameters"}},
		{call: iampolicy.Call{Action: "s3:GetObject", Resource: bucket + "slipway/keys/digest"}},
		{call: iampolicy.Call{Action: "ssm:GetParameters", Resource: "arn:aws:ssm:eu-west-1:123456789012:parameter/slipway/direct/cdkd-state-123456789012"}},
		{call: iampolicy.Call{Action: "secretsmanager:GetSecretValue", Resource: "secret"}},
		{call: iampolicy.Call{Action: "kms:Decrypt", Resource: "key", Context: via("ssm")}},
		{call: iampolicy.Call{Action: "kms:Decrypt", Resource: "key"}},
	} {
		alone, err := iampolicy.Evaluate(c.call, own)
		if err != nil {
			t.Fatal(err)
		}
		broader, err := iampolicy.Evaluate(c.call, own, everything)
		if err != nil || alone.Allowed != c.alone || broader.Allowed != c.broader {
			t.Errorf("%+v is allowed: %t and %t (%v), want %t and %t", c.call, alone.Allowed, broader.Allowed, err, c.alone, c.broader)
		}
	}
}
