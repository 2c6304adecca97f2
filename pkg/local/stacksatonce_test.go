package local

import (
	"fmt"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

func TestStackConcurrencyIsLimited(t *testing.T) {
	templates := map[string]object{}
	for n := range 7 {
		templates[fmt.Sprintf("S%d", n)] = object{"Resources": object{"P": resource("AWS::SSM::Parameter", object{"Type": "String", "Value": "v"})}}
	}
	asm := writeApp(t, templates, nil)
	for _, c := range []struct{ asked, most int }{{0, 4}, {2, 2}, {7, 7}} {
		p := openPlane(t, Options{Dir: t.TempDir()})
		h := submit(t, p, asm, run.Submission{Command: runlog.CommandDeploy, Options: run.Options{Stacks: c.asked}})
		if h.Result != runlog.ResultSucceeded || h.Counts.Created != 7 {
			t.Fatalf("got %s, want SUCCEEDED with 7 creates", describeRun(t, p, h))
		}
		now, most := 0, 0
		events := must(p.Log().Events(t.Context(), h.RunID, ""))(t)
		runlog.InOrder(events)
		for _, e := range events {
			switch e.Type {
			case runlog.StackStarted:
				now++
			case runlog.StackFinished:
				now--
			}
			most = max(most, now)
		}
		if most != c.most {
			t.Errorf("with %d asked for, %d were worked on at once", c.asked, most)
		}
	}
}
