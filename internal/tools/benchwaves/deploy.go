package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/slipway-cdk/slipway/pkg/asl"
	"github.com/slipway-cdk/slipway/pkg/asl/asltest"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/local"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// measured has the measurements of one stack's deploy. Times are scaled back to AWS's real speed.
type measured struct {
	resources int
	waves     int
	// makespan is the time from the start of the first resource to the end of the last. ideal is the makespan of an ideal schedule.
	makespan, ideal time.Duration
	lost            lost
	used            used
	// rehearsed is the rehearsal's estimate in seconds. It is 0 if the latencies are random.
	rehearsed float64
}

// lost is the overhead on the critical path, which leads to the resource that finished last.
type lost struct {
	// calls is the time from recording an operation's intent until AWS receives the request. unnoticed is the time from the end of the
	// operation until a poll sees it. held is the time from then until the dependent resource starts.
	calls, unnoticed, held time.Duration
}

// used is the usage that AWS charges for.
type used struct {
	transitions, invocations int
	// seconds is the running time of each function, by name.
	seconds map[string]float64
}

// deploy deploys an assembly's only stack to the sandbox, with the real engine and state machines.
func deploy(ctx context.Context, dir string, options run.Submission, speed float64, typical bool) (m measured, err error) {
	state, err := os.MkdirTemp("", "slipway-waves-")
	if err != nil {
		return m, err
	}
	defer os.RemoveAll(state)
	asm, err := assembly.Read(dir)
	if err != nil {
		return m, err
	}
	p, err := local.Open(ctx, local.Options{Dir: state, Speed: speed, Typical: typical})
	if err != nil {
		return m, err
	}
	defer func() { err = errors.Join(err, p.Close()) }()
	p.Executions = asltest.Remember(p.Executions)
	if err := p.Start(); err != nil {
		return m, err
	}
	if typical {
		if m.rehearsed, err = rehearsed(ctx, p, asm, options); err != nil {
			return m, err
		}
	}
	id, err := p.Submit(ctx, asm, asm.Stacks, options)
	if err != nil {
		return m, err
	}
	h, err := p.Wait(ctx, id)
	if err != nil {
		return m, err
	}
	if h.Result != runlog.ResultSucceeded {
		return m, fmt.Errorf("the deploy of %s ended as %s", asm.Stacks[0].Name, h.Result)
	}
	if m.used, err = usedBy(ctx, p, speed); err != nil {
		return m, err
	}
	g, err := graphOf(asm.Stacks[0])
	if err != nil {
		return m, err
	}
	return m, m.schedule(ctx, p, id, g, speed)
}

// graphOf returns the dependency graph of a template without conditions.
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
				g[id], seen[n.Target] = append(g[id], n.Target), true
			}
		}
	}
	return g, nil
}

// done is a deployed resource, with the times that the engine and the sandbox have recorded.
type done struct {
	runlog.Op
	sandbox.Taken
}

// schedule compares the actual schedule of the stack's run with the ideal one.
func (m *measured) schedule(ctx context.Context, p *local.Plane, root string, g graph, speed float64) error {
	runs, err := p.Engine.Log.ListRuns(ctx, runlog.Filter{Root: root})
	if err != nil {
		return err
	}
	taken, err := p.Sandbox().Taken(ctx)
	if err != nil {
		return err
	}
	resources, takes := map[string]done{}, map[string]time.Duration{}
	var first, last time.Time
	for _, h := range runs {
		if h.Kind != runlog.KindStack {
			continue
		}
		m.waves = h.Waves
		ops, err := p.Engine.Log.Ops(ctx, h.RunID)
		if err != nil {
			return err
		}
		for _, op := range ops {
			t, known := taken[op.Token]
			if !known { // a custom resource, which the sandbox does not time
				t = sandbox.Taken{Asked: op.StartedAt, Done: op.FinishedAt}
			}
			resources[op.LogicalID], takes[op.LogicalID] = done{op, t}, t.Done.Sub(t.Asked)
			if first.IsZero() || op.StartedAt.Before(first) {
				first = op.StartedAt
			}
			if op.FinishedAt.After(last) {
				last = op.FinishedAt
			}
		}
	}
	if len(resources) != len(g) {
		return fmt.Errorf("%d resources were deployed of %d", len(resources), len(g))
	}
	scale := func(d time.Duration) time.Duration { return time.Duration(float64(d) * speed) }
	m.resources, m.makespan, m.ideal = len(g), scale(last.Sub(first)), scale(ideal(g, takes, plan.MapWidth))
	l := lostOn(g, resources)
	m.lost = lost{scale(l.calls), scale(l.unnoticed), scale(l.held)}
	return nil
}

// lostOn adds up the overhead on the critical path. It starts at the resource that finished last, and repeatedly follows the dependency
// that finished last.
func lostOn(g graph, resources map[string]done) lost {
	var l lost
	at := done{}
	for _, r := range resources {
		if r.FinishedAt.After(at.FinishedAt) {
			at = r
		}
	}
	for {
		l.calls += at.Asked.Sub(at.StartedAt)
		l.unnoticed += at.FinishedAt.Sub(at.Done)
		var before done
		for _, id := range g[at.LogicalID] {
			if r := resources[id]; r.Done.After(before.Done) {
				before = r
			}
		}
		if before.LogicalID == "" {
			return l
		}
		l.held += at.StartedAt.Sub(before.FinishedAt)
		at = before
	}
}

// usedBy counts the transitions and invocations in the histories of all executions.
func usedBy(ctx context.Context, p *local.Plane, speed float64) (used, error) {
	u := used{seconds: map[string]float64{}}
	executions, err := p.Executions.List(ctx, asl.Query{})
	if err != nil {
		return u, err
	}
	for _, x := range executions {
		events, err := p.Executions.History(ctx, x.ARN, 0)
		if err != nil {
			return u, err
		}
		invoked := map[int64]invocation{}
		for _, e := range events {
			switch {
			case e.StateEntered != nil:
				u.transitions++
			case e.TaskScheduled != nil:
				var call struct{ FunctionName string }
				if err := json.Unmarshal([]byte(e.TaskScheduled.Parameters), &call); err != nil {
					return u, err
				}
				invoked[e.ID] = invocation{call.FunctionName, e.Timestamp}
			case e.Type == asl.TaskStarted:
				invoked[e.ID] = invoked[e.PreviousEventID]
			case e.Type == asl.TaskSucceeded || e.Type == asl.TaskFailed || e.Type == asl.TaskTimedOut:
				if i := invoked[e.PreviousEventID]; i.function != "" {
					u.invocations++
					u.seconds[i.function] += e.Timestamp.Sub(i.at).Seconds() * speed
				}
			}
		}
	}
	return u, nil
}

type invocation struct {
	function string
	at       time.Time
}
