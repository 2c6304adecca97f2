package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

func TestHintsStayInTheSandbox(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	p.Write("line.template.json", failingLine)
	for _, c := range []struct {
		code       int
		line, hint string
	}{
		{command.ExitDone, "plan --app app -o plan.json", "`slipway deploy --plan plan.json --local`"},
		{command.ExitFailed, "deploy --yes --app app", " --local`"},
		{command.ExitDone, "runs show line", "`slipway deploy --app=app --local` again"},
		{command.ExitFailed, "runs show nothing", "`slipway runs list --local`"},
		{command.ExitFailed, "force-unlock line", "`slipway state list --local`"},
	} {
		out, errs := p.Piped(c.code, c.line)
		clitest.Output(t, out.Text+errs.Text).Has(c.hint)
	}
}

// The app has the stacks "line" and "other", and fails unless it gets the context value stage=blue. The test runs each command that Slipway
// suggests, exactly as it is printed.
func TestSuggestedCommandsConcernTheSameStacks(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	p.Write("manifest.json", testfiles.Manifest(
		testfiles.Stack{ID: "line", Template: "line.template.json"},
		testfiles.Stack{ID: "other", Template: "line.template.json"},
	))
	p.Write("synth", "#!/bin/sh\ncase $CDK_CONTEXT_JSON in *blue*) mkdir -p \"$CDK_OUTDIR\" && cp app/*.json \"$CDK_OUTDIR\";; *) exit 1;; esac\n")
	if err := os.Chmod(filepath.Join(p.Dir, "app", "synth"), 0o700); err != nil {
		t.Fatal(err)
	}
	const request = " line --app app/synth -c stage=blue --parameters-file app/values --account 444455556666 --region ap-south-1"
	const stack = "Stack line (444455556666, ap-south-1)"
	p.Write("values", `{"Name": "given"}`)
	template := func(resources string) {
		p.Write("line.template.json", `{"Parameters": {"Name": {"Type": "String"}}, `+resources[1:])
	}
	queue := func(id, name string) string {
		return `{"Resources": {"` + id + `": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": ` + name + `}}}}`
	}
	run := func(code int, line string) clitest.Printed {
		t.Helper()
		out, errs := p.Piped(code, line)
		return clitest.Output(t, out.Text+errs.Text)
	}
	suggested := func(output clitest.Printed, command string) string {
		t.Helper()
		found := regexp.MustCompile("slipway (" + command + " [^`\n]*--local[^`\n]*)").FindStringSubmatch(output.Text)
		if found == nil {
			t.Fatalf("want a suggestion of `slipway %s` with --local, got:\n%s", command, output.Text)
		}
		return found[1]
	}

	template(failingLine)
	failed := run(command.ExitFailed, "deploy --yes"+request)
	reports := []clitest.Printed{run(command.ExitDone, suggested(failed, "diagnose")), run(command.ExitDone, "diagnose"), run(command.ExitDone, "runs show line")}
	template(queue("Old", `{"Ref": "Name"}`))
	for _, report := range reports {
		run(command.ExitDone, suggested(report, "deploy")+" --dry-run").Has(stack).Lacks("Stack other")
	}
	deploySaved := suggested(run(command.ExitDone, "plan -o plan.json"+request), "deploy")
	run(command.ExitDone, deploySaved).Has(stack).Lacks("Stack other")

	stale := run(command.ExitFailed, deploySaved).Has("the plan is stale")
	run(command.ExitDone, suggested(stale, "plan")).Has("plan.json").Lacks("other")
	run(command.ExitDone, deploySaved)

	template(queue("Old", `"renamed"`))
	run(command.ExitFailed, "deploy --yes"+request).Has("--force-stateful-recreation")
	run(command.ExitDone, suggested(run(command.ExitDone, "diagnose"), "diff")).Has(stack).Lacks("Stack other")

	template(queue("New", `{"Ref": "Name"}`))
	run(command.ExitDone, suggested(run(command.ExitFailed, "deploy --yes"+request), "refactor")+" --move line.Old=line.New --yes").Has("*.Old to *.New")
	run(command.ExitDone, "state list --json").Has("line", "444455556666", "ap-south-1").Lacks("other", localRegion)
}
