package command

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/internal/suggest"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// hintCase says which words are added to an advised command after the user has given some.
type hintCase struct {
	given     string
	suggested diag.Command
	added     string
}

func TestASuggestedCommandGetsTheModeFlags(t *testing.T) {
	for _, c := range []hintCase{
		{"", diag.Slipway("runs list"), ""},
		{"--local -v", diag.Slipway("runs watch", "9d51"), " --local"},
		{"--local", diag.Slipway("destroy").Flags("--all", "--local"), ""},
		{"--local", diag.Slipway("deploy").Flags("--direct"), ""},
		{"--local", diag.Slipway("plan").Flags("--help"), ""},
		{"--local", diag.Slipway("schema"), ""},
		{"--local --local-dir $HOME --direct=false", diag.Slipway("diff"), " --local --local-dir='$HOME' --direct=false"},
		{"--local --local-dir d", diag.Slipway("sandbox list"), " --local-dir=d"},
		{"--direct --region us-east-1 --profile dev", diag.Slipway("state rm", "App", "Queue").Option("--region", "eu-west-1"), " --direct --profile=dev"},
		{"--direct --account 111111111111", diag.Slipway("state rm").On(diag.Address("111111111111/eu-west-1/App")).With("Queue"), " --direct --account=111111111111"},
		{"--direct --account 111111111111", diag.Slipway("state rm").On(diag.Address("222222222222/eu-west-1/App~Inner")).With("Queue"), " --direct"},
		{"--direct --account 222222222222", diag.Slipway("state list"), " --direct"},
		{"--direct --account 222222222222", diag.Slipway("state show", "list"), " --direct --account=222222222222"},
		{"--direct --account 222222222222 --profile dev", diag.Slipway("bootstrap").Flags("--bucket-only"), " --profile=dev"},
		{"--plane-region us-east-1", diag.Slipway("bootstrap").Flags("--bucket-only").Option("--region", "eu-west-1"), ""},
		{"--profile dev", diag.Slipway("onboard").Flags("--assets-only"), ""},
		// The words of a value are neither flags nor stacks.
		{"--local", diag.Slipway("import", "App").Option("--resource", "Job=run --local now"), " --local"},
		{"--direct --account 111111111111", diag.Slipway("state rm", "App", "222222222222/eu-west-1/Copy"), " --direct --account=111111111111"},
		{"--direct --account 222222222222", diag.Slipway("rollback").On(diag.Address("list")), " --direct --account=222222222222"},
	} {
		root := newRoot(commandTree(func(string) string { return "" }))
		if err := root.ParseFlags(strings.Fields(c.given)); err != nil {
			t.Fatal(err)
		}
		got := suggest.ModeOf(root).Complete(c.suggested).Line()
		if want := c.suggested.Line() + c.added; got != want {
			t.Errorf("after %q: %s\nwant %s", c.given, got, want)
		}
	}
}

func TestASuggestedCommandIsAboutTheSameAppAndStacks(t *testing.T) {
	for _, c := range []hintCase{
		{"deploy Prod/* -e -c a=1 --app out", diag.Slipway("diff"), " 'Prod/*' --exclusively --app=out --context=a=1"},
		{"diff --all --parameters-file v.json", diag.Slipway("deploy").Flags("--yes"), " --all --parameters-file=v.json"},
		{"deploy web --parameters Password=hunter2", diag.Slipway("deploy"), " web --parameters=Password=<value>"},
		{"deploy web -c a=1", diag.Slipway("deploy", "other"), " --context=a=1"},
		{"deploy web -c a=1", diag.Slipway("refactor"), " --context=a=1"},
		{"plan web --app out", diag.Slipway("deploy").Option("--plan", "plan.json"), ""},
		{"destroy web", diag.Slipway("deploy"), ""},
		{"deploy web --no-lookups", diag.Slipway("synth").Flags("--lookups"), ""},
		{"deploy web --app out", diag.Slipway("runs list"), ""},
		{"destroy web -e", diag.Slipway("destroy").Option("--group", "shop"), " --exclusively"},
		// The value of a flag is not a stack, and its words are not flags.
		{"deploy web", diag.Slipway("plan").Option("-o", "plan.json"), " web"},
		{"deploy web --app out", diag.Slipway("import", "App").Option("--resource", "Job=run --help now"), " --app=out"},
	} {
		cmd, rest, err := newRoot(commandTree(func(string) string { return "" })).Find(strings.Fields(c.given))
		if err == nil {
			err = cmd.ParseFlags(rest)
		}
		if got, want := suggest.RequestOf(cmd).Complete(cmd.Root(), c.suggested).Line(), c.suggested.Line()+c.added; got != want || err != nil {
			t.Errorf("after %q: %s, %v\nwant %s", c.given, got, err, want)
		}
	}
}

func TestACommandForAnotherRegionKeepsItsControlPlane(t *testing.T) {
	for _, c := range []struct {
		suggested diag.Command
		added     string
	}{
		{diag.Slipway("state rm", "App", "Queue").Option("--region", "eu-west-1"), " --plane-region=us-east-1"},
		{diag.Slipway("state rm", "App", "Queue").Option("--region", "us-east-1"), ""},
		{diag.Slipway("state rm", "App", "Queue").Option("--region", "eu-west-1").Option("--plane-region", "us-west-2"), ""},
		{diag.Slipway("bootstrap").Option("--region", "eu-west-1"), ""},
		{diag.Slipway("runs list"), ""},
	} {
		got := suggest.Mode{}.WithPlaneIn("us-east-1").Complete(c.suggested).Line()
		if want := c.suggested.Line() + c.added; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
