package e2e

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
)

func TestASavedPlanTreatsEverySpellingOfAFlagAlike(t *testing.T) {
	t.Parallel()
	in := newInProcess(t, `{"Resources": {"Queue": {"Type": "AWS::SQS::Queue"}}}`)
	saved := filepath.Join(in.dir, "plan.json")
	if text, code := in.execute("plan", "--app", in.app, "--out", saved); code != command.ExitDone {
		t.Fatal(text)
	}
	// refused names the flag that the plan decides, or is empty if the plan accepts the flags.
	for _, c := range []struct{ flags, refused string }{
		{"--no-rollback -R --rollback=false", "--no-rollback"},
		{"--no-wait --express", "--no-wait"},
		{"--no-previous-parameters --previous-parameters=false", "--no-previous-parameters"},
		{"--tags=a=b -ta=b", "--tags"},
		{"--exclusively -e", "--exclusively"},
		{"--disable-validation", "--disable-validation"},
		// These are no spellings of --disable-validation. They turn off the CDK's validator in the app, which decides nothing in a plan.
		{"--no-validation --validation=false", ""},
		{"--no-execute --execute=false --method=prepare-change-set", ""},
		{"--wait-for-lock=1m", ""},
	} {
		for flag := range strings.FieldsSeq(c.flags) {
			text, code := in.execute("deploy", "--plan", saved, "--dry-run", flag)
			accepted := c.refused == "" && code == command.ExitDone
			refused := code == command.ExitFailed && strings.Contains(text, "--plan and "+c.refused+" exclude each other")
			if !accepted && !refused {
				t.Errorf("%s: got exit code %d, want the refusal of %q:\n%s", flag, code, c.refused, text)
			}
		}
	}
}

func TestDiffShowsWhatADeployWithTheSameFlagsWouldChange(t *testing.T) {
	t.Parallel()
	in := newInProcess(t, `{"Parameters": {"Delay": {"Type": "Number", "Default": 1}},
		"Resources": {"Topic": {"Type": "AWS::SNS::Topic"}, "Queue": {"Type": "AWS::SQS::Queue", "Properties": {"DelaySeconds": {"Ref": "Delay"}}}}}`)
	if text, code := in.execute("deploy", "--yes", "--app", in.app, "--parameters", "Delay=7"); code != command.ExitDone {
		t.Fatal(text)
	}
	for flags, want := range map[string]string{
		"--replace":                "",
		"--recreate Topic":         "1 to replace",
		"--no-previous-parameters": "1 to update",
		"--tags team=shop":         "2 to update",
	} {
		text, code := in.execute(append([]string{"diff", "--fail", "--app", in.app}, strings.Fields(flags)...)...)
		if differs := code == command.ExitFailed; differs != (want != "") || !strings.Contains(text, want) {
			t.Errorf("diff %s: got exit code %d, want %q:\n%s", flags, code, want, text)
		}
	}
}

func TestAStepOfAFlowImportsRecreatesAndResetsParameters(t *testing.T) {
	t.Parallel()
	const template = `{"Parameters": {"Delay": {"Type": "Number", "Default": 1}}, "Resources": {"Topic": {"Type": "AWS::SNS::Topic"},
		"Logs": {"Type": "AWS::Logs::LogGroup", "DeletionPolicy": "Retain", "Properties": {"LogGroupName": "kept"}},
		"Queue": {"Type": "AWS::SQS::Queue", "Properties": {"DelaySeconds": {"Ref": "Delay"}}}}, "Outputs": {"Topic": {"Value": {"Ref": "Topic"}}}}`
	in := newInProcess(t, template)
	succeeds := func(args ...string) string {
		t.Helper()
		text, code := in.execute(args...)
		if code != command.ExitDone {
			t.Fatalf("%q: got exit code %d:\n%s", args, code, text)
		}
		return text
	}
	succeeds("deploy", "--yes", "--app", in.app, "--parameters", "Delay=7")
	succeeds("state", "rm", "App", "Logs", "--yes")
	topic := succeeds("outputs", "App", "Topic")

	in.write("flow.json", `{"environments": {"dev": {"services": {"App": {}}}}, "steps": [{"type": "deploy", "environment": "dev",
		"options": {"importExistingResources": true, "noPreviousParameters": true, "recreate": ["Topic"]}}]}`)
	succeeds("rollout", "run", filepath.Join(in.app, "flow.json"), "--app", in.app)
	succeeds("diff", "--fail", "--app", in.app, "--parameters", "Delay=1")
	if now := succeeds("outputs", "App", "Topic"); now == topic {
		t.Errorf("the topic is still %s", now)
	}
}
