package command

import (
	"errors"
	"os"
	"os/exec"
	"testing"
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
		cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.Env = p.dir, pipe, pipe, append(os.Environ(), processTest+"=1", "HOME="+p.dir)
		if err := errors.Join(cmd.Run(), pipe.Close()); err != nil || p.converges().Runs[0].Counts.Unchanged != 3 {
			t.Errorf("%s: not all was deployed: %v", shape, err)
		}
	}
}

func TestACancelledRunIsReportedAndCanBeRolledBack(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	x := p.begin(slow("deploy", "--verbose")...)
	x.until("creating line/A")
	x.interrupt()
	x.end(exitInterrupted)
	printed{t, x.stdout.String() + x.stderr.String()}.has("CANCELLED in", "To continue", "To roll back: `slipway rollback "+atHome+"line --local`").lacks("FAILED", "Error")
	for _, line := range []string{"runs list", "runs show line", "events line"} {
		out, _ := p.piped(exitDone, line)
		out.has("CANCELLED").lacks("FAILED")
	}
	out, _ := p.piped(exitFailed, "runs watch line --json")
	out.has(`"result": "FAILED"`, `"cancelled": true`)
	p.piped(exitDone, "rollback line --yes")
	out, _ = p.piped(exitDone, "sandbox list")
	out.lacks("AWS::")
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
	p.write("line.template.json", failingLine)
	_, errs := p.piped(exitFailed, "deploy --yes --concurrency 1 --app app")
	errs.has("`slipway diagnose 2", "line/Behind (AWS::SQS::Queue): it depends on <b>Twin ##[error]x, which failed", "line/Apart (AWS::SQS::Queue): the run had stopped: <b>Twin ##[error]x failed")
}
