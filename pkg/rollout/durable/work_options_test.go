package durable

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

func TestAdviceNamesOptionsInPlaceOfFlags(t *testing.T) {
	for next, want := range map[string]string{
		"Pass --force-stateful-recreation if that is meant.":    "Set the step's option forceStatefulRecreation if that is meant.",
		"Rename it, or pass --replace.":                         "Rename it, or set the step's option replace.",
		"Use --cloudformation for the type.":                    "Use the step's option cloudFormation for the type.",
		"Run `slipway destroy --remove-protection` for it.":     "",
		"Run `slipway onboard`, and pass --yes to that command": "",
	} {
		said, changesFlow := stepAdvice(diag.Say(next))
		advice := said.Plain
		if want == "" && (advice != next || changesFlow) || want != "" && (advice != want || !changesFlow) {
			t.Errorf("the advice for %q is %q, and %t that it changes the flow", next, advice, changesFlow)
		}
	}
}

func TestAdviceForARenameNamesTheFile(t *testing.T) {
	advice, _ := stepAdvice(diag.Say("Move it with ", diag.Slipway("refactor"), " first."))
	if !strings.Contains(advice.Plain, "`slipway refactor --write`") || strings.Contains(advice.Plain, "option moves") {
		t.Errorf("the advice is %q", advice)
	}
}

func TestAdvisedCommandsWorkInTheStepsEnvironment(t *testing.T) {
	stacks := []addrs.StackRef{{Account: "1", Region: "us-east-1", Name: "Edge"}, {Account: "2", Region: "eu-west-1", Name: "Data"}}
	command := diag.Slipway("refactor").Option("--move", "Data/Purchases=Data/Orders")
	for plane, want := range map[string]string{
		"": " --account 2 --region eu-west-1",
		"arn:aws:states:eu-west-1:1:stateMachine:run": " --account 2 --region eu-west-1",
		"arn:aws:states:us-east-1:1:stateMachine:run": " --account 2 --region eu-west-1 --plane-region us-east-1",
	} {
		if got := inPlace(diag.Say("Run ", command, "."), stacks, nil, plane).Plain; got != "Run `"+command.Line()+want+"`." {
			t.Errorf("with the control plane %q, the advice is %q", plane, got)
		}
	}
}

func TestAdvisedCommandsNameTheRoleOfTheStepsEnvironment(t *testing.T) {
	const role = "arn:aws:iam::222222222222:role/deploy"
	targets := []spec.Target{{Place: addrs.StackRef{Account: "222222222222", Region: "eu-west-1", Name: "Data"}, Role: role}}
	for name, c := range map[string]struct {
		engine *Engine
		want   string
	}{
		"--direct":        {&Engine{Runs: &run.Engine{}}, " --role-arn " + role},
		"--local":         {&Engine{Runs: &run.Engine{}, Simulated: true}, ""},
		"a control plane": {&Engine{Runs: &run.Engine{Plane: "arn:aws:states:eu-west-1:1:stateMachine:run"}}, ""},
	} {
		for _, advised := range []struct {
			command diag.Command
			added   string
		}{
			{diag.Slipway("refactor").Option("--move", "Data/Purchases=Data/Orders"), " --account 222222222222 --region eu-west-1"},
			{diag.Slipway("state rm").On(targets[0].Place).With("Jobs"), ""},
			{diag.Slipway("state rm").On(targets[0].Place).With("111111111111/us-east-1/physical-id"), ""},
			{diag.Slipway("drift").On(targets[0].Place), ""},
		} {
			got := inPlace(diag.Say(advised.command), stackRefsOf(targets), c.engine.rolesToAdvise(targets), c.engine.Runs.Plane).Plain
			if want := "`" + advised.command.Line() + advised.added + c.want + "`"; got != want {
				t.Errorf("with %s, the advice is %s, want %s", name, got, want)
			}
		}
	}
}
