// Package schedule compares the timing of a sandbox deploy with an ideal schedule that has the same resource latencies. The benchmarks
// share this package.
package schedule

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// Comparison compares the timing of one deploy with an ideal schedule, in which Slipway adds no overhead.
type Comparison struct {
	// Resources is the number of resources in the templates. Operations is the number of resources that the deploy changed.
	Resources, Operations int
	Waves                 int
	// First is the start of the first operation, and Last is the end of the last one. Both are zero if there was none.
	First, Last time.Time
	// Ideal is the time from First to Last in an ideal schedule.
	Ideal time.Duration
	Lost  Lost
}

// Lost is the time that a deploy lost to overhead on its critical path. That path is the chain of dependencies that ends at the last
// resource to finish.
type Lost struct {
	// Calls, Unnoticed and Held are the three kinds of overhead. Calls is the delay between the engine recording an operation's start and AWS
	// receiving the request. Unnoticed is the delay between the operation finishing and a poll detecting that. Held is the delay between that
	// poll and the start of the dependent resource.
	Calls, Unnoticed, Held time.Duration
}

// Compare compares the timing of a finished deploy with an ideal schedule, in which Slipway adds no overhead. runs identifies the deploy's
// entries in the log. The given stacks must have all of its resources, and no logical ID twice.
func Compare(ctx context.Context, log runlog.Store, runs []runlog.Header, target *sandbox.Sandbox, stacks ...*assembly.Stack) (Comparison, error) {
	g := graph{}
	for _, stack := range stacks {
		own, err := graphOf(stack)
		if err != nil {
			return Comparison{}, err
		}
		maps.Copy(g, own)
	}
	taken, err := target.Taken(ctx)
	if err != nil {
		return Comparison{}, err
	}
	c := Comparison{Resources: len(g)}
	resources := map[string]done{}
	takes := map[string]time.Duration{}
	for _, h := range runs {
		if h.Kind != runlog.KindStack {
			continue
		}
		c.Waves += h.Waves
		ops, err := log.Ops(ctx, h.RunID)
		if err != nil {
			return Comparison{}, err
		}
		for _, op := range ops {
			if resourcetype.IsStack(op.Type) {
				continue
			}
			t, known := taken[op.Token]
			// The simulated AWS does not time custom resources, so use the times that the engine recorded.
			if !known {
				t = sandbox.Taken{Asked: op.StartedAt, Done: op.FinishedAt}
			}
			resources[op.LogicalID], takes[op.LogicalID] = done{op, t}, t.Done.Sub(t.Asked)
			if c.First.IsZero() || op.StartedAt.Before(c.First) {
				c.First = op.StartedAt
			}
			if op.FinishedAt.After(c.Last) {
				c.Last = op.FinishedAt
			}
		}
	}
	// Remove the unchanged resources from the graph, because no resource has to wait for them.
	unchanged := func(id string) bool { _, changed := resources[id]; return !changed }
	maps.DeleteFunc(g, func(id string, _ []string) bool { return unchanged(id) })
	for id, needs := range g {
		g[id] = slices.DeleteFunc(needs, unchanged)
	}
	c.Operations, c.Ideal, c.Lost = len(resources), ideal(g, takes, plan.MapWidth), criticalPathOverhead(g, resources)
	return c, nil
}

// graphOf returns the dependency graph of a stack's template. The template must not use conditions.
func graphOf(s *assembly.Stack) (graph, error) {
	t, err := template.Parse(s.Template)
	if err != nil {
		return nil, err
	}
	g := graph{}
	for id, needs := range template.Dependencies(t, nil) {
		seen := map[string]bool{}
		g[id] = nil
		for _, n := range needs {
			if !seen[n.Target] {
				g[id] = append(g[id], n.Target)
				seen[n.Target] = true
			}
		}
	}
	return g, nil
}

// done holds the start and end times of one deployed resource. Op has the times that the deploy engine recorded. Taken has the times that
// the simulated AWS recorded.
type done struct {
	runlog.Op
	sandbox.Taken
}

// criticalPathOverhead adds up the overhead on the critical path. It starts at the resource that finished last, and repeatedly follows the dependency
// that finished last.
func criticalPathOverhead(g graph, resources map[string]done) Lost {
	var l Lost
	at := done{}
	for _, r := range resources {
		if r.FinishedAt.After(at.FinishedAt) {
			at = r
		}
	}
	for {
		l.Calls += at.Asked.Sub(at.StartedAt)
		l.Unnoticed += at.FinishedAt.Sub(at.Done)
		var before done
		for _, id := range g[at.LogicalID] {
			if r := resources[id]; r.Done.After(before.Done) {
				before = r
			}
		}
		if before.LogicalID == "" {
			return l
		}
		l.Held += at.StartedAt.Sub(before.FinishedAt)
		at = before
	}
}
