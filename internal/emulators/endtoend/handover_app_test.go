//go:build emulators

package endtoend

import (
	"bufio"
	"context"
	"errors"
	"os/exec"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/aws/cfn/cfnclient"
)

// killAfter kills a command as soon as it has said a text.
func (u user) killAfter(t *testing.T, text string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), u.program, args...)
	cmd.Dir = u.dir
	cmd.Env = u.env
	pipe, err := cmd.StderrPipe()
	if err = errors.Join(err, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	defer cmd.Wait()         //nolint:errcheck // it is killed
	defer cmd.Process.Kill() //nolint:errcheck // it may have ended
	var said []string
	for lines := bufio.NewScanner(pipe); lines.Scan(); {
		said = append(said, lines.Text())
		if strings.Contains(lines.Text(), text) {
			return
		}
	}
	t.Fatalf("%v has not said %q:\n%s", args, text, strings.Join(said, "\n"))
}

func TestAHalfMigratedAppKeepsItsTable(t *testing.T) {
	w := newWorld(t)
	u := userOf(t, w.prefix).with("SLIPWAY_STATE_BUCKET=" + w.descriptor.StateBucket)
	app := "App" + randomHex(3)
	reader := func(value string) string {
		return `{"Resources": {"P": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": ` + value + `}}}}`
	}
	cfn := cfnclient.Client{API: cloudformation.NewFromConfig(w.cfg), Account: account}
	var stacks []testfiles.Stack
	for _, s := range []struct{ name, dependencies, template string }{
		{"Data", "", `{"Resources": {"T": {"Type": "AWS::DynamoDB::Table", "Properties": {"BillingMode": "PAY_PER_REQUEST",
			"KeySchema": [{"AttributeName": "k", "KeyType": "HASH"}], "AttributeDefinitions": [{"AttributeName": "k", "AttributeType": "S"}]}}},
			"Outputs": {"Name": {"Value": {"Ref": "T"}, "Export": {"Name": "` + app + `"}}}}`},
		{"Api", app + "Data", reader(`{"Fn::ImportValue": "` + app + `"}`)},
		{"Web", app + "Data", reader(`{"Fn::GetStackOutput": {"StackName": "` + app + `Data", "OutputName": "Name"}}`)},
	} {
		testfiles.Write(t, u.dir, "app/"+s.name+".json", s.template)
		stacks = append(stacks, testfiles.Stack{ID: app + s.name, Template: s.name + ".json", DependsOn: strings.Fields(s.dependencies)})
		if _, err := cfn.API.CreateStack(t.Context(), &cloudformation.CreateStackInput{StackName: new(app + s.name), TemplateBody: &s.template}); err != nil {
			t.Fatal(err)
		}
		w.until("CloudFormation has created the stack", func(ctx context.Context) (bool, error) {
			s, err := cfn.Stack(ctx, app+s.name)
			return !s.Busy(), err
		})
	}
	testfiles.Write(t, u.dir, "app/manifest.json", testfiles.Manifest(stacks...))
	first, err := cfn.Resources(t.Context(), app+"Data")
	if err != nil {
		t.Fatal(err)
	}
	does := func(command string, want int, says string) {
		t.Helper()
		u.wantOutput(t, strings.Fields(command+" --yes --app app"), want, says, "panic")
	}
	does("migrate --direct "+app+"Data", 1, "Web reads an output of")
	does("deploy --direct --exclusively "+app+"Web", 1, "can't be deployed, because CloudFormation manages them")
	w.firstPolicy()
	for _, stack := range []string{"Web", "Api", "Data"} {
		if stack == "Web" { // With --all, it would migrate together with Api.
			does("migrate --direct "+app+stack, 0, "Done in run")
		} else {
			u.killAfter(t, "now manages "+app+stack, "migrate", "--all", "--direct", "--yes", "--app", "app")
		}
		does("deploy --all --direct", 0, "SUCCEEDED")
		does("deploy --all", 0, "SUCCEEDED")
		if uses := w.stackState(app + "Web").Resources["P"].Properties["Value"]; uses != first["T"] {
			t.Fatalf("after the migration of %s, the app uses %v instead of %s", stack, uses, first["T"])
		}
	}
	does("export --direct "+app+"Web", 1, "would not find the output")
	does("export --all --direct", 0, "CloudFormation now manages "+app+"Web")
	does("migrate --all", 0, first["T"])
}
