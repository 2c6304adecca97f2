package local

import (
	"fmt"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestStackConcurrencyIsLimited(t *testing.T) {
	sample.Slow(t)
	parameters := func(n int) object {
		resources := object{}
		for i := range n {
			resources[fmt.Sprint("P", i)] = resource("AWS::SSM::Parameter", object{"Type": "String", "Value": "v"})
		}
		return object{"Resources": resources}
	}
	bySize := request.Options{MoreSmallStacks: true}
	for name, c := range map[string]struct {
		options request.Options
		// sizes are those of the first stacks. The others have one resource.
		sizes        []int
		stacks, most int
	}{
		"a zero means four":                       {request.Options{}, nil, 7, 4},
		"a low number is exact":                   {request.Options{Stacks: 2, MoreSmallStacks: true}, nil, 7, 2},
		"a high number is exact":                  {request.Options{Stacks: 7, Concurrency: 2}, nil, 7, 7},
		"sixteen small stacks run at once":        {bySize, nil, 18, 16},
		"the fifth stack waits beside large ones": {bySize, []int{157}, 5, 4},
	} {
		templates := map[string]object{}
		total := 0
		for n := range c.stacks {
			size := 1
			if n < len(c.sizes) {
				size = c.sizes[n]
			}
			total += size
			templates[fmt.Sprintf("S%02d", n)] = parameters(size)
		}
		p := openPlane(t, Options{Dir: t.TempDir()})
		h := submit(t, p, writeApp(t, templates, nil), run.Submission{Command: runlog.CommandDeploy, Options: c.options})
		if h.Result != runlog.ResultSucceeded || h.Counts.Created != total {
			t.Fatalf("%s: got %s, want SUCCEEDED with %d creates", name, describeRun(t, p, h), total)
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
			t.Errorf("%s: %d stacks ran at once, want %d", name, most, c.most)
		}
	}
}
