package local

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/examples/gen"
	"github.com/slipway-cdk/slipway/internal/testsupport/goroutines"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestGeneratedAssembliesDeployRedeployAndDestroy(t *testing.T) {
	sample.Slow(t)
	specs := must(gen.Assemblies(t.TempDir()))(t)
	if len(specs) < 30 {
		t.Fatalf("%d assemblies were generated, at least 30 are wanted", len(specs))
	}
	for _, spec := range sample.Of(t, specs) {
		t.Run(spec.Name, func(t *testing.T) {
			r := roundTrip(t, spec.Dir)
			if r.problem != "" {
				t.Errorf("the round trip failed, want it to succeed: %s", r.problem)
			}
			t.Logf("%-40s %5d made %6d checked %8s", spec.Name, r.created, r.checked, r.took.Round(time.Millisecond))
		})
	}
}

type tripResult struct {
	created, checked int
	took             time.Duration
	problem          string
}

// roundTrip deploys an assembly, checks the live resources, deploys it again and destroys it.
func roundTrip(t *testing.T, dir string) tripResult {
	t.Helper()
	began := time.Now()
	asm, err := assembly.Read(dir)
	if err != nil {
		return tripResult{problem: "reading it: " + err.Error()}
	}
	p := openPlane(t, Options{Dir: t.TempDir()})
	r := tripResult{}
	h := submit(t, p, asm, run.Submission{Command: runlog.CommandDeploy})
	if h.Result != runlog.ResultSucceeded {
		return tripResult{problem: "first deploy: " + describeRun(t, p, h)}
	}
	r.created = h.Counts.Created
	for _, s := range asm.Stacks {
		c := checkStack(t, p, s)
		r.checked += c.checked
		if len(c.problems) > 0 {
			r.problem = strings.Join(c.problems, "\n")
			return r
		}
	}
	h = submit(t, p, asm, run.Submission{Command: runlog.CommandDeploy})
	if c := h.Counts; h.Result != runlog.ResultSucceeded || c.Created+c.Updated+c.Replaced+c.Deleted+c.Failed+c.Skipped != 0 {
		r.problem = "second deploy is not without changes: " + describeRun(t, p, h)
		return r
	}
	h = submit(t, p, asm, run.Submission{Command: runlog.CommandDestroy, Options: request.Options{DeleteRetained: true}})
	if h.Result != runlog.ResultSucceeded {
		r.problem = "destroy: " + describeRun(t, p, h)
		return r
	}
	left := must(p.Sandbox().List(context.Background(), sandbox.Filter{}))(t)
	if len(left) != 0 {
		r.problem = "destroy has left:"
		for _, l := range left {
			r.problem += " " + l.Type + " " + l.Identifier
		}
	}
	r.took = time.Since(began)
	return r
}

func openPlane(t *testing.T, opts Options) *Plane {
	t.Helper()
	p := must(Open(context.Background(), opts))(t)
	t.Cleanup(func() {
		if err := p.Close(); err != nil {
			t.Error(err)
		}
	})
	return p
}

// submit runs one command over every stack of an assembly and waits for its end.
func submit(t *testing.T, p *Plane, asm *assembly.Assembly, sub run.Submission) runlog.Header {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	sub.Caller = "test@host"
	id := must(p.Submit(ctx, asm, asm.Stacks, sub))(t)
	h, err := p.Wait(ctx, id)
	if err != nil {
		t.Fatalf("waiting for run %s: %v", id, err)
	}
	return h
}

// describeRun describes why a run ended as it did, for failure messages.
func describeRun(t *testing.T, p *Plane, h runlog.Header) string {
	t.Helper()
	var b strings.Builder
	b.WriteString(string(h.Result))
	for _, d := range h.Diagnostics {
		b.WriteString("\n  " + d.Error())
	}
	runs := must(p.Log().ListRuns(context.Background(), runlog.Filter{Root: h.RunID}))(t)
	for _, r := range runs {
		for _, d := range r.Diagnostics {
			b.WriteString("\n  " + d.Error())
		}
		events := must(p.Log().Events(context.Background(), r.RunID, ""))(t)
		for _, ev := range events {
			if ev.Error != nil {
				b.WriteString("\n  " + ev.Stack + "/" + ev.LogicalID + " " + ev.ResourceType + " " + ev.Action + ": " + ev.Error.Code + ": " + ev.Error.Message)
			}
		}
	}
	return b.String()
}

func TestMain(m *testing.M) {
	if fn := os.Getenv("SLIPWAY_TEST_CHILD"); fn != "" {
		os.Exit(child(fn))
	}
	goroutines.StartWithLargeStacks()
	m.Run()
	_ = os.RemoveAll(programDir) // A temporary file that is left does no harm.
}
