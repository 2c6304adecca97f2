package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/slipway-cdk/slipway/examples/gen"
	"github.com/slipway-cdk/slipway/internal/testsupport/slow"
	"github.com/slipway-cdk/slipway/internal/tools/benchrun"
	"github.com/slipway-cdk/slipway/internal/tools/figures"
	"github.com/slipway-cdk/slipway/pkg/clock"
)

// apiGoal is the target for the time of Slipway's deploy of an API, as a fraction of cdkd's.
const apiGoal = 0.5

// pushedBack is the cost of a deploy through the slow account.
type pushedBack struct {
	cost
	conflicts, throttled int
}

// compareAPIs runs the "apis" benchmark, in which the tools deploy a REST API and an HTTP API through the slow account.
func (b bench) compareAPIs(ctx context.Context, s site) error {
	tools := func(app string) []tool {
		if b.cdkd == "" {
			return b.slipways(app)
		}
		return append(b.slipways(app), cdkdAt(b.cdkd, app))
	}
	for _, t := range tools("") {
		if _, err := t.run(ctx, s.proxy, s.work, t.setUp); err != nil {
			return err
		}
	}
	s.proxy.setLatency(100 * time.Millisecond)
	taken := map[[2]string][]pushedBack{}
	var apis []gen.Spec
	for round := range b.rounds {
		for i := range tools("") {
			suffix := fmt.Sprint("Tool", i, "Round", round)
			var err error
			if apis, err = gen.APIs(filepath.Join(s.work, suffix), suffix); err != nil {
				return err
			}
			for _, api := range apis {
				t := tools(api.Dir)[i]
				fmt.Fprintf(os.Stderr, "%s, round %d: %s\n", api.Name, round+1, t.name)
				c, err := t.deploySlowly(ctx, s)
				if err != nil {
					return err
				}
				key := [2]string{api.Name, t.name}
				taken[key] = append(taken[key], c)
			}
		}
	}

	w := benchrun.Table(os.Stdout)
	fmt.Fprintln(w, "deploy\ttool\twall time\tof that, start\tconflicts\tthrottled\tcalls\t")
	var results []figures.Figure
	for _, api := range apis {
		medians := map[string]pushedBack{}
		for _, t := range tools("") {
			m := benchrun.MedianBy(taken[[2]string{api.Name, t.name}], func(c pushedBack) float64 { return c.WallS })
			medians[t.name] = m
			fmt.Fprintf(w, "%s\t%s\t%.1f s\t%.1f s\t%d\t%d\t%d\t\n", api.Name, t.name, m.WallS, m.StartS, m.conflicts, m.throttled, m.S3+m.Others)
		}
		ours := medians["slipway"]
		results = append(results, figures.Figure{Name: api.Name + ": conflicts", Value: float64(ours.conflicts)})
		if theirs, measured := medians["cdkd"]; measured {
			results = append(results, figures.Figure{
				Name: api.Name + ": times cdkd, both without their start", Value: (ours.WallS - ours.StartS) / (theirs.WallS - theirs.StartS),
				Goal: apiGoal, Tolerance: tolerance,
			})
		}
	}
	if err := w.Flush(); err != nil {
		return err
	}
	return figures.Check("bench-peer", results)
}

// deploySlowly deploys the tool's assembly through a new slow account, so that no earlier deploy has used its rate limits.
func (t tool) deploySlowly(ctx context.Context, s site) (pushedBack, error) {
	account := slow.New(s.proxy.next, clock.Real{})
	parents := &slow.Parents{WriteTime: slow.WriteTime}
	s.proxy.setAccount(parents.Before(account))
	c, err := t.run(ctx, s.proxy, s.work, t.deploy)
	return pushedBack{c, len(parents.Conflicts()), account.Throttled()}, err
}
