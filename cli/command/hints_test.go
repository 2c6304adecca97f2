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

func TestASuggestedCommandIsAboutTheSameAppAndStacks(t *testing.T) {
	for _, c := range []struct{ given, suggested, added string }{
		{"deploy Prod/* -e -c a=1 --app out", "diff", " 'Prod/*' --exclusively --app=out --context=a=1"},
		{"diff --all --parameters-file v.json", "deploy --yes", " --all --parameters-file=v.json"},
		{"deploy web --parameters Password=hunter2", "deploy", " web --parameters=Password=<value>"},
		{"deploy web -c a=1", "deploy other", " --context=a=1"},
		{"deploy web -c a=1", "refactor", " --context=a=1"},
		{"plan web --app out", "deploy --plan plan.json", ""},
		{"destroy web", "deploy", ""},
		{"deploy web --app out", "runs list", ""},
	} {
		cmd, rest, err := newRoot(commandTree(func(string) string { return "" })).Find(strings.Fields(c.given))
		if err == nil {
			err = cmd.ParseFlags(rest)
		}
		if got, want := (appRequest{cmd}).complete("`slipway "+c.suggested+"`"), "`slipway "+c.suggested+c.added+"`"; got != want || err != nil {
			t.Errorf("after %q: %s, %v\nwant %s", c.given, got, err, want)
		}
	}
}
