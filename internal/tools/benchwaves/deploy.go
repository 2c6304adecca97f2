package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/slipway-cdk/slipway/internal/tools/schedule"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/asl/asltest"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// measured has the measurements of one stack's deploy. If the simulated AWS was sped up, the times are scaled back to real AWS speed.
type measured struct {
	resources int
	waves     int
	// makespan is the time from the start of the first resource to the end of the last. ideal is the makespan of an ideal schedule.
	makespan, ideal time.Duration
	lost            schedule.Lost
	used            used
	// rehearsed is the duration, in seconds, that `slipway rehearse` predicted for the deploy. It is 0 if the latencies are random.
	rehearsed float64
}

// used holds the billable AWS usage of a deploy.
type used struct {
	transitions, invocations int
	// seconds is the total running time of each Lambda function, by function name.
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
		if m.rehearsed, err = estimateDuration(ctx, p, asm, options); err != nil {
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
	return m, m.compare(ctx, p, id, asm.Stacks[0], speed)
}

// compare fills m with the actual duration of the stack's deploy, and with the duration that it would have had without any overhead.
func (m *measured) compare(ctx context.Context, p *local.Plane, root string, stack *assembly.Stack, speed float64) error {
	runs, err := p.Engine.Log.ListRuns(ctx, runlog.Filter{Root: root})
	if err != nil {
		return err
	}
	c, err := schedule.Compare(ctx, p.Engine.Log, runs, p.Sandbox(), stack)
	if err != nil {
		return err
	}
	if c.Operations != c.Resources {
		return fmt.Errorf("%d resources were deployed of %d", c.Operations, c.Resources)
	}
	scale := func(d time.Duration) time.Duration { return time.Duration(float64(d) * speed) }
	m.resources, m.waves, m.makespan, m.ideal = c.Resources, c.Waves, scale(c.Last.Sub(c.First)), scale(c.Ideal)
	m.lost = schedule.Lost{Calls: scale(c.Lost.Calls), Unnoticed: scale(c.Lost.Unnoticed), Held: scale(c.Lost.Held)}
	return nil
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
