package views

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestADeferredCleanupIsNotCountedAsAnotherStack(t *testing.T) {
	run := func(name string, counts runlog.Counts) Outcome {
		return Outcome{
			Header:  runlog.Header{Stack: addrs.StackRef{Name: name}, Command: runlog.CommandDeploy, Result: runlog.ResultSucceeded, Counts: counts},
			Outputs: map[string]any{"Name": name},
		}
	}
	s, out, _ := buffers()
	s.ResultAfter(0, runlog.Header{Result: runlog.ResultSucceeded}, []Outcome{
		run("db", runlog.Counts{Created: 1}), run("db", runlog.Counts{Deleted: 1}), run("web", runlog.Counts{Updated: 1}),
	})
	for _, want := range []string{"Cleanup of stack db", "Name = db", "2 stacks", "1 created, 1 updated, 1 deleted"} {
		if strings.Count(out.String(), want) != 1 {
			t.Errorf("%q should appear once in:\n%s", want, out)
		}
	}
}
