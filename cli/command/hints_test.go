package command

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/internal/suggest"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

func TestASuggestedCommandGetsTheModeFlags(t *testing.T) {
	for _, c := range []struct{ given, suggested, added string }{
		{"", "runs list", ""},
		{"--local -v", "runs watch 9d51", " --local"},
		{"--local", "destroy --all --local", ""},
		{"--local", "deploy --direct", ""},
		{"--local", "plan --help", ""},
		{"--local", "schema", ""},
		{"--local --local-dir $HOME --direct=false", "diff", " --local --local-dir='$HOME' --direct=false"},
		{"--local --local-dir d", "sandbox list", " --local-dir=d"},
		{"--direct --region us-east-1 --profile dev", "state rm App Queue --region eu-west-1", " --direct --profile=dev"},
		{"--direct --account 111111111111", "state rm 111111111111/eu-west-1/App Queue", " --direct --account=111111111111"},
		{"--direct --account 111111111111", "state rm '222222222222/eu-west-1/App~Inner' Queue", " --direct"},
		{"--direct --account 222222222222", "state list", " --direct"},
		{"--direct --account 222222222222", "state show list", " --direct --account=222222222222"},
		{"--direct --account 222222222222 --profile dev", "bootstrap --bucket-only", " --profile=dev"},
		{"--plane-region us-east-1", "bootstrap --bucket-only --region eu-west-1", ""},
		{"--profile dev", "onboard --assets-only", ""},
	} {
		root := newRoot(commandTree(func(string) string { return "" }))
		if err := root.ParseFlags(strings.Fields(c.given)); err != nil {
			t.Fatal(err)
		}
		got := suggest.ModeOf(root).Complete("Run `slipway " + c.suggested + "`, not `cdk deploy`.")
		if want := "Run `slipway " + c.suggested + c.added + "`, not `cdk deploy`."; got != want {
			t.Errorf("after %q: %s\nwant %s", c.given, got, want)
		}
	}
}

func TestHintsStayInTheSandbox(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	p.write("line.template.json", failingLine)
	for _, c := range []struct {
		code       int
		line, hint string
	}{
		{exitDone, "plan --app app -o plan.json", "`slipway deploy --plan plan.json --local`"},
		{exitFailed, "deploy --yes --app app", " --local`"},
		{exitDone, "runs show line", "`slipway deploy --app=app --local` again"},
		{exitFailed, "runs show nothing", "`slipway runs list --local`"},
		{exitFailed, "force-unlock line", "`slipway state list --local`"},
	} {
		out, errs := p.piped(c.code, c.line)
		printed{t, out.text + errs.text}.has(c.hint)
	}
}

func TestASuggestedCommandIsAboutTheSameAppAndStacks(t *testing.T) {
	for _, c := range []struct{ given, suggested, added string }{
		{"deploy Prod/* -e -c a=1 --app out", "diff", " 'Prod/*' --exclusively --app=out --context=a=1"},
		{"diff --all --parameters-file v.json", "deploy --yes", " --all --parameters-file=v.json"},
		{"deploy web --parameters Password=hunter2", "deploy", " web --parameters=Password=<value>"},
		{"deploy web -c a=1", "deploy other", " --context=a=1"},
		{"deploy web -c a=1", "refactor", " --context=a=1"},
		{"plan web --app out", "deploy --plan plan.json", ""},
		{"destroy web", "deploy", ""},
		{"deploy web --no-lookups", "synth --lookups", ""},
		{"deploy web --app out", "runs list", ""},
	} {
		cmd, rest, err := newRoot(commandTree(func(string) string { return "" })).Find(strings.Fields(c.given))
		if err == nil {
			err = cmd.ParseFlags(rest)
		}
		if got, want := suggest.RequestOf(cmd).Complete(cmd.Root(), "`slipway "+c.suggested+"`"), "`slipway "+c.suggested+c.added+"`"; got != want || err != nil {
			t.Errorf("after %q: %s, %v\nwant %s", c.given, got, err, want)
		}
	}
}

// The app has the stacks "line" and "other", and fails unless it gets the context value stage=blue. The test runs each command that Slipway
// suggests, exactly as it is printed.
func TestSuggestedCommandsConcernTheSameStacks(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	p.write("manifest.json", testfiles.Manifest(
		testfiles.Stack{ID: "line", Template: "line.template.json"},
		testfiles.Stack{ID: "other", Template: "line.template.json"},
	))
	p.write("synth", "#!/bin/sh\ncase $CDK_CONTEXT_JSON in *blue*) mkdir -p \"$CDK_OUTDIR\" && cp app/*.json \"$CDK_OUTDIR\";; *) exit 1;; esac\n")
	if err := os.Chmod(filepath.Join(p.dir, "app", "synth"), 0o700); err != nil {
		t.Fatal(err)
	}
	const request = " line --app app/synth -c stage=blue --parameters-file app/values --account 444455556666 --region ap-south-1"
	const stack = "Stack line (444455556666, ap-south-1)"
	p.write("values", `{"Name": "given"}`)
	template := func(resources string) {
		p.write("line.template.json", `{"Parameters": {"Name": {"Type": "String"}}, `+resources[1:])
	}
	queue := func(id, name string) string {
		return `{"Resources": {"` + id + `": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": ` + name + `}}}}`
	}
	run := func(code int, line string) printed {
		t.Helper()
		out, errs := p.piped(code, line)
		return printed{t, out.text + errs.text}
	}
	suggested := func(output printed, command string) string {
		t.Helper()
		found := regexp.MustCompile("slipway (" + command + " [^`\n]*--local[^`\n]*)").FindStringSubmatch(output.text)
		if found == nil {
			t.Fatalf("want a suggestion of `slipway %s` with --local, got:\n%s", command, output.text)
		}
		return found[1]
	}

	template(failingLine)
	failed := run(exitFailed, "deploy --yes"+request)
	reports := []printed{run(exitDone, suggested(failed, "diagnose")), run(exitDone, "diagnose"), run(exitDone, "runs show line")}
	template(queue("Old", `{"Ref": "Name"}`))
	for _, report := range reports {
		run(exitDone, suggested(report, "deploy")+" --dry-run").has(stack).lacks("Stack other")
	}
	deploySaved := suggested(run(exitDone, "plan -o plan.json"+request), "deploy")
	run(exitDone, deploySaved).has(stack).lacks("Stack other")

	stale := run(exitFailed, deploySaved).has("the plan is stale")
	run(exitDone, suggested(stale, "plan")).has("plan.json").lacks("other")
	run(exitDone, deploySaved)

	template(queue("Old", `"renamed"`))
	run(exitFailed, "deploy --yes"+request).has("--force-stateful-recreation")
	run(exitDone, suggested(run(exitDone, "diagnose"), "diff")).has(stack).lacks("Stack other")

	template(queue("New", `{"Ref": "Name"}`))
	run(exitDone, suggested(run(exitFailed, "deploy --yes"+request), "refactor")+" --move line.Old=line.New --yes").has("*.Old to *.New")
	run(exitDone, "state list --json").has("line", "444455556666", "ap-south-1").lacks("other", localRegion)
}

func TestACommandForAnotherRegionKeepsItsControlPlane(t *testing.T) {
	for suggested, added := range map[string]string{
		"state rm App Queue --region eu-west-1":                          " --plane-region=us-east-1",
		"state rm App Queue --region us-east-1":                          "",
		"state rm App Queue --region eu-west-1 --plane-region us-west-2": "",
		"bootstrap --region eu-west-1":                                   "",
		"runs list":                                                      "",
	} {
		got := suggest.Mode{}.WithPlaneIn("us-east-1").Complete("`slipway " + suggested + "`")
		if want := "`slipway " + suggested + added + "`"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
