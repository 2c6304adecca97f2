package doctor

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/accounts/grants"
	"github.com/slipway-cdk/slipway/pkg/accounts/inspection"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy/attached/attachedtest"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// TestMissingPermissionsOfExecutionRolesAreReported gives each stack an execution role of its own. The state also has the control plane's
// own stacks, which are deployed without such a role.
func TestMissingPermissionsOfExecutionRolesAreReported(t *testing.T) {
	const account, hidden = "111122223333", "arn:aws:iam::111122223333:policy/hidden"
	role := func(name string) string { return "arn:aws:iam::" + account + ":role/team/" + name }
	queues := `{"Effect":"Allow","NotAction":["sqs:TagQueue","ssm:*"],"Resource":"*"}`
	cfg := attachedtest.IAM{
		Roles: map[string]attachedtest.Role{
			"all":      {Inline: map[string]string{"all": `{"Effect":"Allow","Action":"*","Resource":"*"}`}},
			"untagged": {Inline: map[string]string{"queues": queues}},
			"hidden":   {Inline: map[string]string{"queues": queues}, Attached: []string{hidden}},
			"new":      {Inline: map[string]string{"queues": queues}},
		},
		Policies: map[string]string{hidden: ""},
	}.Config(t)
	objects := &memory.Objects{}
	states := &state.Store{Objects: objects}
	policy := admission.Policy{Version: 1}
	for _, name := range []string{"all", "untagged", "hidden", "gone", "new"} {
		policy.Rules = append(policy.Rules, admission.Rule{Principals: []string{"*"}, Stacks: []string{name}, Roles: []admission.Role{{ARN: role(name)}}})
		if name == "new" {
			continue // no stack is deployed with this role
		}
		save(t, states, name)
	}
	policy.Rules = append(policy.Rules, admission.Rule{Principals: []string{"*"}, Stacks: []string{"Slipway*"}, Roles: []admission.Role{{ARN: role("all")}}})
	save(t, states, "SlipwayControlPlane")
	text, err := json.Marshal(policy)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := objects.Put(t.Context(), layout.PolicyKey, text, objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}
	x := &checkRun{Patient: Patient{Config: cfg}, account: account}
	x.inspect = func(context.Context, inspection.Query, []byte) ([]inspection.Role, error) { return nil, nil }
	x.executionRoles(t.Context(), objects)
	want := []struct {
		role    string
		verdict finding.Verdict
		says    string
		lacks   []string
	}{
		{role("all"), finding.OK, "may do what its stacks need", nil},
		{role("gone"), finding.Failed, "does not exist", nil},
		{role("hidden"), finding.Unknown, hidden, nil},
		{role("new"), finding.Warning, "ssm:GetParameter for ", []string{"ssm:GetParameter", "sqs:TagQueue"}},
		{role("untagged"), finding.Warning, "may not sqs:TagQueue for AWS::SQS::Queue", []string{"sqs:TagQueue"}},
	}
	if len(x.checks) != len(want) {
		t.Fatalf("%d checks: %+v", len(x.checks), x.checks)
	}
	for i, w := range want {
		c := x.checks[i]
		if c.Verdict != w.verdict || !strings.Contains(c.Detail, w.role) || !strings.Contains(c.Detail, w.says) || c.Verdict != finding.OK && c.Next == "" {
			t.Errorf("it says %+v, want %+v", c, w)
		}
		if (c.Role != nil) != (len(w.lacks) > 0) {
			t.Errorf("it says %+v of %s", c.Role, w.role)
			continue
		}
		for _, action := range w.lacks {
			if c.Role.ARN != w.role || !slices.ContainsFunc(c.Role.Lacks, func(l grants.Lack) bool { return l.Action == action && l.For != "" }) {
				t.Errorf("%s is not among %+v", action, c.Role)
			}
		}
	}
}

// save records a stack with a queue.
func save(t *testing.T, states *state.Store, stack string) {
	t.Helper()
	rec := &state.Record{StackName: stack, Region: "eu-west-1", Outputs: map[string]any{}, Resources: map[string]*state.Resource{
		"Queue": {
			PhysicalID: "https://sqs.eu-west-1.amazonaws.com/111122223333/q", ResourceType: "AWS::SQS::Queue", ProvisionedBy: "sdk",
			Properties: map[string]any{}, Attributes: map[string]any{"Arn": "arn:aws:sqs:eu-west-1:111122223333:q"},
		},
	}}
	if _, err := states.Save(t.Context(), rec, ""); err != nil {
		t.Fatal(err)
	}
}

func TestPoliciesForANewRoleAreCheckedBeforeItExists(t *testing.T) {
	const account, narrow, wide, hidden = "111122223333", "arn:aws:iam::111122223333:policy/narrow", "arn:aws:iam::aws:policy/AdministratorAccess", "arn:aws:iam::111122223333:policy/hidden"
	cfg := attachedtest.IAM{
		Roles: map[string]attachedtest.Role{"slipway-execution-old": {Attached: []string{narrow}}},
		Policies: map[string]string{
			narrow: `{"Effect":"Allow","Action":["s3:*","ssm:*","ec2:*","lambda:InvokeFunction","cloudformation:*","states:CreateStateMachine"],"Resource":"*"}`,
			wide:   `{"Effect":"Allow","Action":"*","Resource":"*"}`,
			hidden: "",
		},
	}.Config(t)
	for _, c := range []struct {
		name, role string
		policies   []string
		verdict    finding.Verdict
		says       string
	}{
		{"enough", "slipway-execution-new", []string{wide}, finding.OK, ""},
		{"too little", "slipway-execution-new", []string{narrow}, finding.Warning, "states:TagResource"},
		{"two together", "slipway-execution-new", []string{narrow, wide}, finding.OK, ""},
		{"one that can't be read", "slipway-execution-new", []string{wide, hidden}, finding.Unknown, hidden},
		{"one that does not exist", "slipway-execution-new", []string{narrow + "er"}, finding.Unknown, "NoSuchEntity"},
		{"the role that is there", "slipway-execution-old", nil, finding.Warning, "states:TagResource"},
		{"no role, and no policies yet", "slipway-execution-new", nil, "", ""},
	} {
		checks := ExecutionPolicies(t.Context(), cfg, account, c.role, c.policies)
		if c.verdict == "" {
			if len(checks) > 0 {
				t.Errorf("%s: it says %+v", c.name, checks)
			}
			continue
		}
		if len(checks) != 1 || checks[0].Verdict != c.verdict || !strings.Contains(checks[0].Detail, c.says) {
			t.Errorf("%s: it says %+v", c.name, checks)
		}
	}
}
