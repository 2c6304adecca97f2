package command

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/option"
)

func TestEachCommandHasTheFlagsThatTheTableOfOptionsGivesIt(t *testing.T) {
	root := Tree()
	for _, o := range option.Table {
		for _, f := range o.Flags {
			for _, name := range f.Commands {
				cmd := commandAt(root, name)
				if got := cmd.Flags().Lookup(f.Name); commandName(cmd) != name || got == nil || got.Usage != f.Usage {
					t.Errorf("slipway %s does not have --%s as the table declares it", name, f.Name)
				}
			}
		}
	}
}

func TestEachFlagSetsItsOwnOptionInTheRequest(t *testing.T) {
	t.Parallel()
	policy := filepath.Join(t.TempDir(), "allow.cel")
	if err := os.WriteFile(policy, []byte("true"), 0o600); err != nil {
		t.Fatal(err)
	}
	values := map[string]string{
		"recreate": "Table", "recreate-via-cc-api": "Table", "recreate-via-sdk-provider": "Table", "tags": "a=b", "cloud-control": "all",
		"cloudformation": "AWS::SQS::Queue", "state-account": "111122223333", "policy": policy, "wait-for-lock": "1m", "concurrency": "3",
		"stack-concurrency": "2", "delete-retained": "false", "on-drift": "warn",
	}
	requested := func(args ...string) (options map[string]any) {
		s := &session{plane: onePlan(create)}
		s.run(t.Context(), "", append(args, "Shop/Data", "--app", "testdata/assembly")...)
		if len(s.plane.submitted) == 0 {
			t.Fatalf("%q submits nothing:\n%s", args, &s.errs)
		}
		body, err := json.Marshal(s.plane.submitted[0].Options)
		if err != nil || json.Unmarshal(body, &options) != nil {
			t.Fatalf("the options of %q can't be encoded: %v", args, err)
		}
		return options
	}
	for _, command := range []string{"deploy", "plan", "diff", "destroy", "publish-assets"} {
		without := requested(command)
		for _, o := range option.Table {
			if o.Key == "group" {
				continue // Its flags need each other, and group_test.go covers them.
			}
			for _, f := range o.FlagsOf(command) {
				flag := "--" + f.Name
				if value, ok := values[f.Name]; ok {
					flag += "=" + value
				}
				with := requested(command, flag)
				keys := maps.Clone(with)
				maps.Copy(keys, without)
				maps.DeleteFunc(keys, func(key string, _ any) bool { return reflect.DeepEqual(with[key], without[key]) })
				want := []string{o.Key}
				if o.Key == "stacks" {
					want = []string{"moreSmallStacks", "stacks"} // The number replaces the default.
				}
				if changed := slices.Sorted(maps.Keys(keys)); !slices.Equal(changed, want) {
					t.Errorf("%s %s changes the options %q, want only %q", command, flag, changed, want)
				}
			}
		}
	}
}

func TestOnlyAnExplicitFalseMovesTheAssets(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"deploy", "plan", "diff", "publish-assets"} {
		for flag, want := range map[string]bool{"--verbose": false, "--use-cdk-bootstrap-assets": false, "--use-cdk-bootstrap-assets=false": true} {
			s := &session{plane: onePlan(create)}
			s.run(t.Context(), "", command, flag, "Shop/Data", "--app", "testdata/assembly")
			if len(s.plane.submitted) == 0 {
				t.Fatalf("%s %s submits nothing:\n%s", command, flag, &s.errs)
			}
			if got := s.plane.submitted[0].Options; got.MoveAssets != want || got.KeepAssets {
				t.Errorf("%s %s has the options %+v, want moveAssets to be %t", command, flag, got, want)
			}
		}
	}
}

func TestASavedPlanTreatsEverySpellingOfAFlagAlike(t *testing.T) {
	t.Parallel()
	in := newInProcess(t, `{"Resources": {"Queue": {"Type": "AWS::SQS::Queue"}}}`)
	saved := filepath.Join(in.dir, "plan.json")
	if text, code := in.execute("plan", "--app", in.app, "--out", saved); code != exitDone {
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
			accepted := c.refused == "" && code == exitDone
			refused := code == exitFailed && strings.Contains(text, "--plan and "+c.refused+" exclude each other")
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
	if text, code := in.execute("deploy", "--yes", "--app", in.app, "--parameters", "Delay=7"); code != exitDone {
		t.Fatal(text)
	}
	for flags, want := range map[string]string{
		"--replace":                "",
		"--recreate Topic":         "1 to replace",
		"--no-previous-parameters": "1 to update",
		"--tags team=shop":         "2 to update",
	} {
		text, code := in.execute(append([]string{"diff", "--fail", "--app", in.app}, strings.Fields(flags)...)...)
		if differs := code == exitFailed; differs != (want != "") || !strings.Contains(text, want) {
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
		if code != exitDone {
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
