package command

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/internal/suggest"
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
