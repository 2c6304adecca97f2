package command

import (
	"strings"
	"testing"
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
		got := modeFlagsOf(root).complete("Run `slipway " + c.suggested + "`, not `cdk deploy`.")
		if want := "Run `slipway " + c.suggested + c.added + "`, not `cdk deploy`."; got != want {
			t.Errorf("after %q: %s\nwant %s", c.given, got, want)
		}
	}
}

func TestASuggestedRefactorGetsTheContext(t *testing.T) {
	diff, _, err := newRoot(commandTree(func(string) string { return "" })).Find([]string{"diff"})
	if err == nil {
		err = diff.ParseFlags([]string{"-c", "queue=orders"})
	}
	if err != nil {
		t.Fatal(err)
	}
	const want = "Run `slipway refactor --context=queue=orders`, or `slipway runs list`."
	if got := modeFlagsOf(diff).complete("Run `slipway refactor`, or `slipway runs list`."); got != want {
		t.Errorf("the hint is %s", got)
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
		{exitDone, "runs show line", "`slipway deploy --local` again"},
		{exitFailed, "runs show nothing", "`slipway runs list --local`"},
		{exitFailed, "force-unlock line", "`slipway state list --local`"},
	} {
		out, errs := p.piped(c.code, c.line)
		printed{t, out.text + errs.text}.has(c.hint)
	}
}
