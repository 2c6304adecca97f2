// Command benchwaves compares the duration of each deploy with an ideal schedule that has the same resource latencies. It uses Slipway's
// state machines and engine to deploy the scenarios published by the cdkd project, as well as dependency graphs of other shapes. The
// target is the sandbox, where resources take as long as in AWS. The command also reports the overhead on the critical path, and the cost
// that the deploy would have had on a control plane.
//
//	go run ./internal/tools/benchwaves [-rounds 5] [-only 'serverless|ecs'] [-speed 10] [-typical]
//
// The deploys of a round start two seconds apart and run concurrently. The command exits with status 1 if the ratio of actual to ideal
// duration, or the number of state transitions, has regressed. Baseline figures are recorded only for a speed factor of 1.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/examples/gen"
	"github.com/slipway-cdk/slipway/internal/tools/benchrun"
	"github.com/slipway-cdk/slipway/internal/tools/figures"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/setup/prices"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These constants are the benchmark's goals. maxRatio limits a deploy's actual duration divided by its duration without overhead. It
// applies only to the scenarios published by cdkd, another CDK deploy tool. The other two limit the number of Step Functions state
// transitions in every scenario.
const (
	maxRatio               = 1.03
	transitionsPerResource = 3
	transitionsPerHour     = 300
)

// startInterval is the time between the starts of two deploys. A deploy uses the most processor time at its beginning.
const startInterval = 2 * time.Second

func main() {
	rounds := flag.Int("rounds", 1, "how often each is deployed; medians are printed")
	only := flag.String("only", "", "a regular expression for the names of the scenarios to deploy")
	speed := flag.Float64("speed", 1, "play the latencies of AWS so many times faster; what the machine itself takes then counts as much more")
	typical := flag.Bool("typical", false, "let every resource take its median, and hold a rehearsal against the deploy")
	asJSON := flag.Bool("json", false, "print JSON")
	flag.Parse()
	benchrun.Main("benchwaves", *rounds, func(dir string) error {
		rows, err := measure(context.Background(), dir, *rounds, *only, *speed, *typical)
		if err == nil {
			err = show(rows, *asJSON)
		}
		if err == nil && *speed == 1 {
			err = figures.Check("bench-waves", figuresOf(rows, *typical))
		}
		return err
	})
}

// scenario is an assembly to deploy, with its settings.
type scenario struct {
	gen.Spec
	wait provider.WaitMode
	// goal is the highest acceptable ratio of the deploy's actual duration to its duration without overhead. 0 means no goal.
	goal float64
	// faster speeds up the simulated AWS for this scenario, on top of the -speed flag.
	faster float64
}

// scenarios writes assemblies under dir, and returns the scenarios whose names match the given regular expression.
func scenarios(dir, only string) ([]scenario, error) {
	wanted, err := regexp.Compile(only)
	if err != nil {
		return nil, err
	}
	published, err := gen.Published(dir)
	if err != nil {
		return nil, err
	}
	var all []scenario
	for _, spec := range published {
		s := scenario{Spec: spec, goal: maxRatio}
		if spec.Name == "cloudfront-deployed" {
			s.wait = provider.WaitFull
		}
		all = append(all, s)
	}
	// These scenarios have no limit on their duration. Their resources deploy so fast that Slipway's own overhead is most of the time.
	for _, name := range []string{"services-200", "lattice", "chain-60"} {
		spec, err := gen.Variant(filepath.Join(dir, name), name, 1)
		if err != nil {
			return nil, err
		}
		all = append(all, scenario{Spec: spec})
	}
	// This scenario simulates an hour in a minute, to count how many times a deploy polls a slow resource.
	spec, err := gen.SlowHour(filepath.Join(dir, "slow-hour"))
	if err != nil {
		return nil, err
	}
	all = append(all, scenario{Spec: spec, faster: 60})
	all = slices.DeleteFunc(all, func(s scenario) bool { return !wanted.MatchString(s.Name) })
	if len(all) == 0 {
		return nil, fmt.Errorf("no scenario is called %s", only)
	}
	return all, nil
}

// row holds the results of one scenario. Times are in seconds. A scenario is deployed several times, and the row describes the deploy with
// the median ratio of actual duration to duration without overhead.
type row struct {
	Scenario    string  `json:"scenario"`
	Resources   int     `json:"resources"`
	Waves       int     `json:"waves"`
	Ideal       float64 `json:"idealS"`
	Makespan    float64 `json:"makespanS"`
	Rehearsed   float64 `json:"rehearsedS,omitempty"`
	Ratio       float64 `json:"ratio"`
	Goal        float64 `json:"bound,omitempty"`
	Calls       float64 `json:"lostInCallsS"`
	Unnoticed   float64 `json:"lostUnnoticedS"`
	Held        float64 `json:"lostHeldS"`
	Transitions int     `json:"transitions"`
	Invocations int     `json:"invocations"`
	Dollars     float64 `json:"dollars"`
}

func measure(ctx context.Context, dir string, rounds int, only string, speed float64, typical bool) ([]row, error) {
	if speed <= 0 {
		return nil, errors.New("-speed must be above 0")
	}
	all, err := scenarios(dir, only)
	if err != nil {
		return nil, err
	}
	taken := make([][]measured, len(all))
	for range rounds {
		var group errgroup.Group
		for i, s := range all {
			group.Go(func() error {
				time.Sleep(time.Duration(i) * startInterval)
				m, err := deploy(ctx, s.Dir, run.Submission{Command: runlog.CommandDeploy, Caller: "bench", Options: request.Options{Wait: s.wait}}, speed*max(s.faster, 1), typical)
				if err != nil {
					return fmt.Errorf("%s: %w", s.Name, err)
				}
				taken[i] = append(taken[i], m)
				return nil
			})
		}
		if err := group.Wait(); err != nil {
			return nil, err
		}
	}
	rows := make([]row, len(all))
	for i, s := range all {
		rows[i] = benchrun.MedianBy(taken[i], measured.ratio).row(s)
	}
	return rows, nil
}

func (m measured) ratio() float64 { return m.makespan.Seconds() / m.ideal.Seconds() }

func (m measured) row(s scenario) row {
	return row{
		Scenario: s.Name, Goal: s.goal, Resources: m.resources, Waves: m.waves, Ideal: m.ideal.Seconds(), Makespan: m.makespan.Seconds(), Ratio: m.ratio(),
		Calls: m.lost.Calls.Seconds(), Unnoticed: m.lost.Unnoticed.Seconds(), Held: m.lost.Held.Seconds(), Rehearsed: m.rehearsed,
		Transitions: m.used.transitions, Invocations: m.used.invocations, Dollars: m.used.dollars(),
	}
}

// maxTransitions returns the goal for a deploy's number of state transitions. The goal includes an allowance per resource and an allowance
// per hour of polling.
func (r row) maxTransitions() int {
	hours := int(time.Duration(r.Makespan*float64(time.Second))/time.Hour) + 1
	return transitionsPerResource*r.Resources + transitionsPerHour*hours
}

// memory is the memory size of each function in GB, as in infra/functions.go.
var memory = map[string]float64{"slipway-planner": 1769.0 / 1024, "slipway-provisioner": 0.5, "slipway-publisher": 1}

// dollars returns the cost of a deploy's Step Functions state transitions and Lambda invocations. It leaves out requests to S3 and
// DynamoDB, because the package infra/cost calculates those.
func (u used) dollars() float64 {
	table := prices.Table()
	sum := float64(u.transitions)*table[prices.Transition].Each + float64(u.invocations)*table[prices.Invocation].Each
	for name, seconds := range u.seconds {
		sum += seconds * memory[name] * table[prices.GBSecond].Each
	}
	return sum
}

// show prints the rows.
func show(rows []row, asJSON bool) error {
	if asJSON {
		if err := benchrun.JSON(os.Stdout, rows); err != nil {
			return err
		}
	} else {
		w := benchrun.Table(os.Stdout)
		fmt.Fprintln(w, "scenario\tresources\twaves\tideal\tmakespan\tratio\tlost in calls\tunnoticed\theld by a wave\ttransitions\tinvocations\tUS dollars\t")
		for _, r := range rows {
			fmt.Fprintf(w, "%s\t%d\t%d\t%.1f s\t%.1f s\t%.3f\t%.2f s\t%.2f s\t%.2f s\t%d\t%d\t%.4f\t\n", r.Scenario, r.Resources, r.Waves, r.Ideal, r.Makespan,
				r.Ratio, r.Calls, r.Unnoticed, r.Held, r.Transitions, r.Invocations, r.Dollars)
		}
		if err := w.Flush(); err != nil {
			return err
		}
	}
	for _, r := range rows {
		if r.Rehearsed > 0 && r.Goal > 0 {
			fmt.Fprintf(os.Stderr, "%s: rehearsed %.2f s, took %.2f s, %+.1f %%\n", r.Scenario, r.Rehearsed, r.Makespan, 100*(r.Rehearsed/r.Makespan-1))
		}
	}
	return nil
}

// figuresOf returns the measurements to compare with the recorded baseline. For every scenario, it returns the number of Step Functions
// state transitions. For a scenario that mostly waits for resources, it also returns the ratio of actual to ideal duration.
func figuresOf(rows []row, typical bool) (results []figures.Figure) {
	// The deploys run in real time, and a busy machine delays each by up to about this many seconds.
	const delay = 1.0
	for _, r := range rows {
		name := r.Scenario + ": "
		if typical {
			name = r.Scenario + ", typical: "
		}
		results = append(results, figures.Figure{
			Name: name + "transitions", Value: float64(r.Transitions), Goal: float64(r.maxTransitions()),
			// The number of transitions varies, because the random latencies decide how many batches the operations are started in.
			Tolerance: 0.4, Slack: 15,
		})
		if r.Goal == 0 {
			continue
		}
		slack := 0.03 + delay/r.Ideal
		results = append(results, figures.Figure{Name: name + "times the ideal", Value: r.Ratio, Goal: r.Goal, Slack: slack})
		if typical {
			off := math.Abs(r.Rehearsed/r.Makespan - 1)
			results = append(results, figures.Figure{Name: name + "error of the rehearsal", Value: off, Goal: maxRehearsalError, Slack: slack})
		}
	}
	return results
}
