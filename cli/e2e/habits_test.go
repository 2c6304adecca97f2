package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
)

// This test uses the CDK CLI's flags in the sandbox.
func TestDeploysAreApprovedAsWithCDK(t *testing.T) {
	in := newInProcess(t, "")
	role := func(service string) string {
		return `"R":{"Type":"AWS::IAM::Role","Properties":{"AssumeRolePolicyDocument":{"Statement":[{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"Service":"` + service + `"}}]}}}`
	}
	outputs := filepath.Join(t.TempDir(), "new", "outputs.json")
	for _, c := range []struct {
		resources string
		args      []string
		code      int
		says      string
	}{
		{`"Q":{"Type":"AWS::SQS::Queue"}`, []string{"deploy", "--require-approval", "broadening", "--ci", "--progress", "events"}, command.ExitDone, "1 created"},
		{role("a.amazonaws.com"), []string{"deploy", "--require-approval", "broadening"}, command.ExitFailed, "approval is needed"},
		{role("a.amazonaws.com"), []string{"diff", "--security-only", "--fail"}, command.ExitFailed, "+  R is a new role for a.amazonaws.com"},
		{role("a.amazonaws.com"), []string{"diff", "--json"}, command.ExitDone, `"permissionsBroadened": true`},
		{role("a.amazonaws.com"), []string{"deploy", "--no-execute"}, command.ExitDone, "1 new permission"},
		{role("a.amazonaws.com"), []string{"deploy", "--require-approval", "never", "--allow-change=stateful=App/Q", "--outputs-file", outputs}, command.ExitDone, "1 created"},
		{role("a.amazonaws.com"), []string{"diff", "--security-only", "--fail"}, command.ExitDone, "0 new permissions"},
		{role("a.amazonaws.com"), []string{"destroy", "--force"}, command.ExitDone, "deleted"},
	} {
		in.write("App.json", `{"Resources":{`+c.resources+`},"Outputs":{"O":{"Value":"v"}}}`)
		if text, code := in.execute(append(c.args, "--app", in.app)...); code != c.code || !strings.Contains(text, c.says) {
			t.Errorf("%v: exit code %d, want %q:\n%s", c.args, code, c.says, text)
		}
	}
	if body, err := os.ReadFile(outputs); err != nil || string(body) != "{\n  \"App\": {\n    \"O\": \"v\"\n  }\n}\n" {
		t.Errorf("outputs %s, %v", body, err)
	}
}

func TestTagsOfTheCommandLineWin(t *testing.T) {
	in := newInProcess(t, `{"Resources":{"Q":{"Type":"AWS::SQS::Queue"}}}`)
	for _, c := range []struct {
		args []string
		code int
		says string
	}{
		{[]string{"deploy", "--yes", "--tags", "team=shop", "-t", "note=a=b"}, command.ExitDone, "1 created"},
		{[]string{"deploy", "--yes", "--hotswap", "--tags", "team=shop", "--tags", "note=a=b"}, command.ExitDone, "1 unchanged"},
		{[]string{"deploy", "--yes"}, command.ExitDone, "1 updated"},
		{[]string{"deploy", "--yes", "--tags", "team"}, command.ExitFailed, "--tags takes KEY=VALUE"},
		{[]string{"deploy", "--yes", "--role-arn", "arn:aws:iam::111111111111:role/deploy"}, command.ExitFailed, "--role-arn needs --direct"},
	} {
		if text, code := in.execute(append(c.args, "--app", in.app)...); code != c.code || !strings.Contains(text, c.says) {
			t.Errorf("%v: exit code %d, want %q:\n%s", c.args, code, c.says, text)
		}
	}
}
