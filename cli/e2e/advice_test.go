package e2e

import (
	"errors"
	"os"
	"os/exec"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
)

func TestAClosedPipeDoesNotEndADeploy(t *testing.T) {
	for _, shape := range []string{"--verbose", "--json"} {
		p := newProject(t)
		head, pipe, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		head.Close()
		exe, _ := os.Executable()
		cmd := exec.Command(exe, "deploy", "--yes", "--app", "app", "--local", shape)
		cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.Env = p.Dir, pipe, pipe, append(os.Environ(), clitest.ProcessVariable+"=1", "HOME="+p.Dir)
		if err := errors.Join(cmd.Run(), pipe.Close()); err != nil || p.converges().Runs[0].Counts.Unchanged != 3 {
			t.Errorf("%s: not all was deployed: %v", shape, err)
		}
	}
}

func TestACancelledRunIsReportedAndCanBeRolledBack(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	x := p.Begin(clitest.Slow("deploy", "--verbose")...)
	x.Until("creating line/A")
	x.Interrupt()
	x.End(command.ExitInterrupted)
	clitest.Output(t, x.Stdout()+x.Stderr()).Has("CANCELLED in", "To continue", "To roll back: `slipway rollback "+atHome+"line --local`").Lacks("FAILED", "Error")
	for _, line := range []string{"runs list", "runs show line", "events line"} {
		out, _ := p.Piped(command.ExitDone, line)
		out.Has("CANCELLED").Lacks("FAILED")
	}
	out, _ := p.Piped(command.ExitFailed, "runs watch line --json")
	out.Has(`"result": "FAILED"`, `"cancelled": true`)
	p.Piped(command.ExitDone, "rollback line --yes")
	out, _ = p.Piped(command.ExitDone, "sandbox list")
	out.Lacks("AWS::")
}

// failingLine is a template whose resource Twin fails because its name is already in use. With a concurrency of 1, the resource Apart has
// not started by then.
const failingLine = `{"Resources": {
	"First": {"Type": "AWS::Logs::LogGroup", "Properties": {"LogGroupName": "taken"}},
	"Twin": {"Type": "AWS::Logs::LogGroup", "Properties": {"LogGroupName": {"Fn::Select": [6, {"Fn::Split": [":", {"Fn::GetAtt": ["First", "Arn"]}]}]}}, "Metadata": {"aws:cdk:path": "Line/<b>Twin ##[error]x/Resource"}},
	"Behind": {"Type": "AWS::SQS::Queue", "DependsOn": "Twin"},
	"Apart": {"Type": "AWS::SQS::Queue", "DependsOn": "First"}}}`

func TestSkippedOperationsShowTheReason(t *testing.T) {
	p := newProject(t)
	p.Write("line.template.json", failingLine)
	_, errs := p.Piped(command.ExitFailed, "deploy --yes --concurrency 1 --app app")
	errs.Has("`slipway diagnose 2", "line/Behind (AWS::SQS::Queue): it depends on <b>Twin ##[error]x, which failed", "line/Apart (AWS::SQS::Queue): the run had stopped: <b>Twin ##[error]x failed")
}
