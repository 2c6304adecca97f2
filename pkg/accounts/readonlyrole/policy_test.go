package readonlyrole

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/internal/testsupport/guidetest"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
)

const (
	account   = "111122223333"
	logGroups = "arn:aws:logs:eu-west-1:" + account + ":log-group:"
)

func TestTheRoleAllowsOnlyLookupsAndTheChosenLogs(t *testing.T) {
	policy := Policy("aws", account, []string{"/aws/lambda/web-"})
	for _, c := range []struct {
		action, resource string
		allowed          bool
	}{
		{"ssm:GetParameter", "arn:aws:ssm:eu-west-1:" + account + ":parameter/web/db-host", true},
		{"ssm:GetParameter", "arn:aws:ssm:eu-west-1::parameter/aws/service/ami", true},
		{"logs:FilterLogEvents", logGroups + "/aws/lambda/web-shop:log-stream:", true},
		{"logs:FilterLogEvents", logGroups + "/aws/lambda/billing:log-stream:", false},
		{"logs:DeleteLogGroup", logGroups + "/aws/lambda/web-shop", false},
		{"cloudformation:GetResource", "*", false},
		{"cloudformation:ListResources", "*", false},
		{"ssm:GetParametersByPath", "arn:aws:ssm:eu-west-1:" + account + ":parameter/", false},
		{"sts:AssumeRole", "arn:aws:iam::" + account + ":role/other", false},
	} {
		if got, err := iampolicy.Evaluate(iampolicy.Call{Action: c.action, Resource: c.resource}, policy); err != nil || got.Allowed != c.allowed {
			t.Errorf("%s on %s: allowed is %t, %v", c.action, c.resource, got.Allowed, err)
		}
	}
	got, err := iampolicy.Evaluate(iampolicy.Call{Action: "logs:FilterLogEvents", Resource: logGroups + "/aws/lambda/web-shop"}, Policy("aws", account, nil))
	if err != nil || got.Allowed {
		t.Errorf("a role without prefixes may read logs: %v", err)
	}
	if got := LogPrefixes(policy); !slices.Equal(got, []string{"/aws/lambda/web-"}) {
		t.Errorf("the policy has the prefixes %q", got)
	}
}

func TestNoOtherPolicyOverridesTheDenials(t *testing.T) {
	everything := iampolicy.New(iampolicy.Allow("", []string{"*"}, "*"))
	for _, call := range []iampolicy.Call{
		{Action: "kms:Decrypt", Resource: "arn:aws:kms:eu-west-1:" + account + ":key/1"},
		{Action: "secretsmanager:GetSecretValue", Resource: "arn:aws:secretsmanager:eu-west-1:" + account + ":secret:db"},
		{Action: "secretsmanager:BatchGetSecretValue", Resource: "*"},
		{Action: "s3:GetObject", Resource: "arn:aws:s3:::cdkd-state-" + account + "/cdkd/App/eu-west-1/state.json"},
		{Action: "s3:GetObjectVersion", Resource: "arn:aws:s3:::data/key"},
		{Action: "ssm:GetParameter", Resource: "arn:aws:ssm:us-east-1:" + account + ":parameter/slipway/direct/bucket"},
		{Action: "logs:FilterLogEvents", Resource: logGroups + "/aws/lambda/slipway-planner"},
		{Action: "logs:FilterLogEvents", Resource: logGroups + "/aws/lambda/standby-provisioner:log-stream:"},
		{Action: "logs:GetLogEvents", Resource: logGroups + "/aws/vendedlogs/states/other-run:log-stream:one"},
	} {
		if got, err := iampolicy.Evaluate(call, Policy("aws", account, []string{"/"}), everything); err != nil || got.Allowed {
			t.Errorf("%s on %s is not denied: %v", call.Action, call.Resource, err)
		}
	}
}

func TestTheLookupActionsAreThoseOfTheManual(t *testing.T) {
	_, section, _ := strings.Cut(guidetest.Page(t, "docs/reference/permissions.md"), "| Lookup | Actions |\n|---|---|\n")
	table, _, _ := strings.Cut(section, "\n\n")
	var listed []string
	for row := range strings.Lines(table) {
		if strings.Contains(row, "cc-api-provider") {
			continue
		}
		service := ""
		for _, m := range regexp.MustCompile("`(\\w+:)?([A-Z]\\w+)`").FindAllStringSubmatch(row, -1) {
			if m[1] != "" {
				service = m[1]
			}
			listed = append(listed, service+m[2])
		}
	}
	slices.Sort(listed)
	listed = slices.Compact(listed)
	if !slices.Equal(listed, lookupActions) {
		t.Errorf("the manual lists %q, and the role allows %q", listed, lookupActions)
	}
}

func TestTheAdviceNamesAPrincipalThatIAMAccepts(t *testing.T) {
	const iam, sts = "arn:aws:iam::" + account + ":", "arn:aws:sts::" + account + ":"
	for user, want := range map[string]string{
		sts + "assumed-role/web/ann":                     iam + "role/web",
		sts + "assumed-role/AWSReservedSSO_Dev_0123/ann": sts + "assumed-role/AWSReservedSSO_Dev_0123/ann",
		iam + "user/team/ann":                            iam + "user/team/ann",
		iam + "root":                                     "ROLE_ARN",
	} {
		parsed, err := arn.Parse(user)
		if got := readerOf(parsed); err != nil || got != want {
			t.Errorf("%s: got %s, %v; want %s", user, got, err, want)
		}
	}
}

func TestAReaderMayPassOnItsTagsAndItsSourceIdentity(t *testing.T) {
	got := TrustPolicy([]string{"arn:aws:iam::111122223333:role/ci"}).Statement[0].Action
	if want := []string{"sts:AssumeRole", "sts:TagSession", "sts:SetSourceIdentity"}; !slices.Equal(got, want) {
		t.Errorf("the role allows %q, want %q", got, want)
	}
}
