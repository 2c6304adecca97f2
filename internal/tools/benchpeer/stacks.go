package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/slipway-cdk/slipway/internal/tools/benchrun"
	"github.com/slipway-cdk/slipway/internal/tools/figures"
)

const (
	fewStacks  = 20
	manyStacks = 200
	// unchangedGoal and changedGoal are the targets for the time of many stacks, as fractions of the time of release 0.4.0.
	unchangedGoal = 0.15
	changedGoal   = 0.2
)

// stacksDeploy is one deploy of the "stacks" benchmark.
type stacksDeploy struct {
	stacks  int
	changed bool
	away    time.Duration
}

func (d stacksDeploy) String() string {
	what := "no change"
	if d.changed {
		what = "one changed"
	}
	return fmt.Sprintf("%d stacks, %s, %d ms away", d.stacks, what, d.away.Milliseconds())
}

// compareStacks runs the "stacks" benchmark, which deploys apps whose stacks all import from the first. Each app has an emulator of its
// own, so that no tool reads the history of another.
func (b bench) compareStacks(ctx context.Context, s site) error {
	few := stacksDeploy{stacks: fewStacks}
	many := stacksDeploy{stacks: manyStacks}
	changed := stacksDeploy{stacks: manyStacks, changed: true}
	far := stacksDeploy{stacks: manyStacks, away: 100 * time.Millisecond}
	apps := map[string][][]stacksDeploy{"slipway": {{few}, {many, changed, far}}, "before": {{few}, {many, changed}}, "cdkd": {{far}}}
	tools := b.slipways("cdk.out")
	if b.cdkd != "" {
		tools = append(tools, cdkdAt(b.cdkd, "cdk.out"))
	}
	costs := map[string]map[stacksDeploy]cost{}
	for _, t := range tools {
		costs[t.name] = map[stacksDeploy]cost{}
		for _, deploys := range apps[t.name] {
			err := b.atNewSite(ctx, s.work, func(ctx context.Context, s site) error { return b.measureStacks(ctx, s, t, deploys, costs[t.name]) })
			if err != nil {
				return err
			}
		}
	}
	fmt.Printf("Deploys of all stacks, medians of %d\n", b.rounds)
	w := benchrun.Table(os.Stdout)
	fmt.Fprintln(w, "deploy\ttool\twall time\tslipway / tool\tCPU\tmemory\trequests\t")
	ours := costs["slipway"]
	for _, d := range []stacksDeploy{few, many, changed, far} {
		for _, t := range tools {
			if c, measured := costs[t.name][d]; measured {
				fmt.Fprintf(w, "%s\t%s\t%.1f s\t× %.2f\t%.1f s\t%d MB\t%d\t\n", d, t.name, c.WallS, ours[d].WallS/c.WallS, c.CPUS, c.MemoryMB, c.S3+c.Others)
			}
		}
	}
	requests := func(d stacksDeploy) float64 { return float64(ours[d].S3 + ours[d].Others) }
	results := []figures.Figure{
		{Name: many.String() + ": calls", Value: requests(many), Tolerance: tolerance},
		{Name: changed.String() + ": calls", Value: requests(changed), Tolerance: tolerance},
		{Name: "200 stacks / 20: calls", Value: requests(many) / requests(few), Goal: manyStacks / fewStacks, Tolerance: tolerance},
		{Name: "200 stacks / 20: processor time", Value: ours[many].CPUS / ours[few].CPUS, Goal: manyStacks / fewStacks, Tolerance: tolerance},
	}
	if before := costs["before"]; before != nil {
		fmt.Fprintf(w, "If BEFORE is release 0.4.0, the goals are × %g without a change and × %g with one.\n", unchangedGoal, changedGoal)
	}
	return errors.Join(w.Flush(), figures.Check("bench-peer", results))
}

// measureStacks creates an app's stacks, and adds the median cost of each deploy to medians.
func (b bench) measureStacks(ctx context.Context, s site, t tool, deploys []stacksDeploy, medians map[stacksDeploy]cost) error {
	app := filepath.Join(s.work, "cdk.out")
	version := 0
	fmt.Fprintf(os.Stderr, "creating %d stacks: %s\n", deploys[0].stacks, t.name)
	if err := writeStacksApp(app, deploys[0].stacks, version); err != nil {
		return err
	}
	if err := t.create(ctx, s.proxy, s.work); err != nil {
		return err
	}
	for _, d := range deploys {
		s.proxy.setLatency(d.away)
		var costs []cost
		for round := range b.rounds {
			fmt.Fprintf(os.Stderr, "%s, round %d: %s\n", d, round+1, t.name)
			if d.changed {
				version++
			}
			if err := writeStacksApp(app, d.stacks, version); err != nil {
				return err
			}
			c, err := t.run(ctx, s.proxy, s.work, t.deploy)
			if err != nil {
				return err
			}
			costs = append(costs, c)
		}
		medians[d] = median(costs)
	}
	return nil
}

// writeStacksApp writes the assembly of stacks that have two parameters each, and import a value from the first. version is the value of
// one parameter of the last stack.
func writeStacksApp(dir string, stacks, version int) error {
	parameter := func(value any) object {
		return object{"Type": "AWS::SSM::Parameter", "Properties": object{"Type": "String", "Value": value}}
	}
	artifacts := object{}
	documents := map[string]object{"manifest.json": {"version": "48.0.0", "artifacts": artifacts}}
	for i := range stacks {
		name := fmt.Sprintf("Stack%03d", i)
		artifact := object{
			"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/unknown-region", "properties": object{"templateFile": name + ".json"},
		}
		resources := object{"Own": parameter(name), "Shared": parameter("shared")}
		template := object{"Resources": resources, "Outputs": object{"Name": object{"Value": object{"Ref": "Own"}}}}
		if i == 0 {
			template["Outputs"] = object{"Name": object{"Value": object{"Ref": "Shared"}, "Export": object{"Name": "shared"}}}
		} else {
			artifact["dependencies"] = []string{"Stack000"}
			resources["Shared"] = parameter(object{"Fn::ImportValue": "shared"})
		}
		if i == stacks-1 {
			resources["Own"] = parameter(fmt.Sprint(version))
		}
		artifacts[name] = artifact
		documents[name+".json"] = template
	}
	return writeDocuments(dir, documents)
}

// writeDocuments writes each document as a JSON file of that name.
func writeDocuments(dir string, documents map[string]map[string]any) error {
	problems := []error{os.MkdirAll(dir, 0o755)}
	for name, document := range documents {
		text, err := json.Marshal(document)
		problems = append(problems, err, os.WriteFile(filepath.Join(dir, name), text, 0o644))
	}
	return errors.Join(problems...)
}
