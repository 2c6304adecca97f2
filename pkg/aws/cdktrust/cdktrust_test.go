package cdktrust

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

const (
	web = "arn:aws:iam::111111111111:role/cdk-hnb659fds-cfn-exec-role-111111111111-eu-west-1"
	api = "arn:aws:iam::222222222222:role/cdk-custom-cfn-exec-role-222222222222-us-east-1"
)

func allowing(principals string) string {
	return `{"Effect": "Allow", "Action": ["sts:AssumeRole"], "Principal": {"AWS": ` + principals + `}}`
}

func policyOf(t *testing.T, statements string) (policy any) {
	t.Helper()
	text := strings.NewReplacer("WEB", web, "API", api).Replace(`{"Version": "2012-10-17", "Statement": ` + statements + `}`)
	if err := json.Unmarshal([]byte(text), &policy); err != nil {
		t.Fatal(err)
	}
	return policy
}

func TestOnlyAnUnconditionalAllowTrustsTheExecutionRole(t *testing.T) {
	plain := allowing(`"WEB"`)
	edited := func(old, with string) string {
		return "[" + strings.Replace(strings.Replace(plain, "WEB", web, 1), old, with, 1) + "]"
	}
	for name, c := range map[string]struct {
		statements string
		want       bool
	}{
		"as the CDK writes it":        {"[" + plain + "]", true},
		"without a list":              {plain, true},
		"one of several consumers":    {allowing(`["API", "WEB"]`), true},
		"another qualifier":           {edited("hnb659fds", "my-team_1"), true},
		"another account":             {allowing(`"API"`), false},
		"another region":              {edited("eu-west-1", "eu-west-2"), false},
		"the name in a third account": {edited("iam::111111111111", "iam::333333333333"), false},
		"the name of a third account": {edited("role-111111111111", "role-333333333333"), false},
		"another role of the CDK":     {edited("cfn-exec", "lookup"), false},
		"the whole account":           {allowing(`"arn:aws:iam::111111111111:root"`), false},
		"another action":              {edited("AssumeRole", "TagSession"), false},
		"a condition":                 {edited(`"Effect"`, `"Condition": {"StringEquals": {"sts:ExternalId": "x"}}, "Effect"`), false},
		"a Deny":                      {"[" + plain + `, {"Effect": "Deny", "Action": "*", "Principal": "*"}]`, false},
		"a malformed statement":       {"[" + plain + `, "***"]`, false},
		"no statements":               {"null", false},
	} {
		if got := Trusts(policyOf(t, c.statements), "111111111111", "eu-west-1"); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

// allowed returns which of some principals may assume a role with the policy, according to package iampolicy.
func allowed(t *testing.T, policy any) (found []string) {
	t.Helper()
	text, err := json.Marshal(policy)
	if err != nil {
		t.Fatal(err)
	}
	d, err := iampolicy.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	for _, principal := range []string{web, api, web + "0", "arn:aws:iam::111111111111:role/admin", "arn:aws:iam::222222222222:role/admin"} {
		account, _, _ := strings.Cut(principal, "role/")
		trust, err := d.Trusts("sts:AssumeRole", principal, account+"root", map[string][]string{"aws:PrincipalArn": {principal}})
		if err != nil {
			t.Fatal(err)
		}
		if trust != iampolicy.TrustNone {
			found = append(found, principal)
		}
	}
	return found
}

func TestAConditionAllowsTheSameRolesAndIsReadAsTheTemplate(t *testing.T) {
	const lambda = `{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "lambda.amazonaws.com"}}`
	for _, statements := range []string{allowing(`"WEB"`), allowing(`["API", "WEB"]`), allowing(`"API"`) + "," + allowing(`"WEB"`) + "," + lambda} {
		for _, absent := range [][]string{{web}, {web, api}} {
			policy := policyOf(t, "["+statements+"]")
			sent := ByCondition(policy, absent)
			if slices.ContainsFunc(Roles(sent), func(role string) bool { return slices.Contains(absent, role) }) {
				t.Errorf("%v still has one of the principals %v", sent, absent)
			}
			if got, want := allowed(t, sent), allowed(t, policy); !slices.Equal(got, want) {
				t.Errorf("%v allows %v, want %v", sent, got, want)
			}
			if got := Named(sent); !jsonvalue.Equal(got, policyOf(t, "["+statements+"]")) || !jsonvalue.Equal(got, policy) {
				t.Errorf("%v is read as %v, want %v", sent, got, policy)
			}
		}
	}
}

func TestAnEditedConditionIsReadAsItIs(t *testing.T) {
	sent, err := json.Marshal(ByCondition(policyOf(t, allowing(`"WEB"`)), []string{web}))
	if err != nil {
		t.Fatal(err)
	}
	for old, with := range map[string]string{
		"ArnEquals": "ArnNotEquals", "eu-west-1": "*", "111111111111:root": "333333333333:root", "Allow": "Deny", sidWhole: "Mine",
		`"ArnEquals"`: `"Bool": {"aws:MultiFactorAuthPresent": "true"}, "ArnEquals"`,
	} {
		var policy any
		if err := json.Unmarshal([]byte(strings.Replace(string(sent), old, with, 1)), &policy); err != nil {
			t.Fatal(err)
		}
		if got := Named(policy); !jsonvalue.Equal(got, policy) || Trusts(policy, "111111111111", "eu-west-1") {
			t.Errorf("%v is read as %v, or trusts the role", policy, got)
		}
	}
}
