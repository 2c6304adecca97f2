package e2e

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

func TestAStackThatHasLeftTheAppHasNoDataInARetainedLogGroup(t *testing.T) {
	for policy, want := range map[string]string{"Retain": "It has no stateful resource.", "Delete": "It has data in Log"} {
		k := deployedProject{newInProcess(t, `{"Resources": {"Topic": {"Type": "AWS::SNS::Topic"}}}`)}
		k.write("Old.json", `{"Resources": {"Log": {"Type": "AWS::Logs::LogGroup", "DeletionPolicy": "`+policy+`"}}}`)
		k.write("manifest.json", testfiles.Manifest(testfiles.Stack{ID: "App"}, testfiles.Stack{ID: "Old"}))
		k.expectRun("deploy --all --yes --app @", command.ExitDone)

		k.write("manifest.json", testfiles.Manifest(testfiles.Stack{ID: "App"}))
		k.expectRun("diff --app @", command.ExitDone, "stack Old is still deployed", want)
	}
}

func TestAStalePlanSaysEachCauseOnce(t *testing.T) {
	const topic = `{"Resources": {"Topic": {"Type": "AWS::SNS::Topic"}}}`
	k := deployedProject{newInProcess(t, topic)}
	k.write("Web.json", topic)
	k.write("manifest.json", testfiles.Manifest(testfiles.Stack{ID: "App"}, testfiles.Stack{ID: "Web"}))
	file := k.dir + "/plan.json"
	k.expectRun("plan --all --app @ --out "+file, command.ExitDone)
	k.expectRun("deploy --all --yes --app @", command.ExitDone)

	text := k.expectRun("deploy --plan "+file, command.ExitFailed, "the stack's state has changed since the plan was created; the same is true of Web")

	if n := strings.Count(text, "the plan is stale"); n != 1 {
		t.Errorf("the error is printed %d times:\n%s", n, text)
	}
	if strings.Contains(text, "App/Topic") {
		t.Errorf("the error blames a resource for a change of the state:\n%s", text)
	}
}

func TestANameThatIsTooLongIsShownWithItsLength(t *testing.T) {
	name := strings.Repeat("n", 71)
	k := deployedProject{newInProcess(t, `{"Resources": {"Worker": {"Type": "AWS::Lambda::Function", "Properties": {
		"FunctionName": {"Fn::Sub": "${AWS::StackName}-`+name+`"}, "Code": {"ZipFile": "x"}, "Role": "arn:aws:iam::123456789012:role/worker"}}}}`)}

	k.expectRun("deploy --yes --app @", command.ExitFailed, `FunctionName is "App-`+name+`": takes at most 64 characters, has 75`)
}
