package views

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAWatchPrintsOnlyWhatHasChanged(t *testing.T) {
	s, out, _ := buffers()
	s.Err = s.Out
	outcome := func(stack string, counts runlog.Counts, version string) Outcome {
		h := runlog.Header{Command: runlog.CommandDeploy, Stack: addrs.StackRef{Name: stack, Region: "eu-west-1"}, Result: runlog.ResultSucceeded, Counts: counts}
		return Outcome{Header: h, Outputs: map[string]any{"Url": "https://" + stack, "Version": version}}
	}
	deploy := func(version string, warnings ...string) {
		out.Reset()
		s.BeginWatchedDeploy()
		for _, w := range warnings {
			s.Diagnostics(diag.Diagnostics{{Severity: diag.Warning, Summary: w}})
		}
		finished := runEvent(runlog.RunFinished, 2, "s1")
		finished.Result = runlog.ResultSucceeded
		s.Progress("", nil, nil).Events([]runlog.Event{resource(runlog.OpDone, 1, "Worker", "AWS::Lambda::Function", "update"), finished})
		s.ResultAfter(0, runlog.Header{Result: runlog.ResultSucceeded}, []Outcome{
			outcome("data", runlog.Counts{Unchanged: 2}, "1"), outcome("shop", runlog.Counts{Updated: 1}, version),
		})
	}
	deploy("1", "old")
	deploy("2", "old", "new")
	const want = `Warning: new
03:04:06  updated shop/Worker (AWS::Lambda::Function)
Stack shop (eu-west-1)  SUCCEEDED in 0.0 s: 1 updated
  Version = 2
`
	if out.String() != want {
		t.Errorf("the second deploy prints:\n%swant:\n%s", out, want)
	}
}

func TestAWarningNamesItsResourceOnce(t *testing.T) {
	s, _, errs := buffers()
	e := resource(runlog.Warned, 1, "JobsDF1CC2D4", "", "")
	e.ConstructPath = "Shop/Jobs/Resource"
	e.Message = diag.Diagnostic{Stack: "shop", LogicalID: e.LogicalID, Path: "Properties.DelaySeconds", Summary: "it is ignored"}.Error()
	s.Progress("", nil, nil).Events([]runlog.Event{e})
	if want := "03:04:06  warning Shop/Jobs: DelaySeconds: it is ignored\n"; errs.String() != want {
		t.Errorf("got %q, want %q", errs, want)
	}
}
