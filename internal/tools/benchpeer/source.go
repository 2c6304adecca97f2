package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/slipway-cdk/slipway/internal/tools/figures"
	"github.com/slipway-cdk/slipway/pkg/lib/child"
)

// sourceCase is a benchmark that measures the time from saving a source file until its code is deployed.
type sourceCase struct {
	name     string
	language language
	// command runs the app.
	command string
	// commands lists the commands that are measured unless the user chooses others. If it is empty, all are.
	commands string
	// saves are the edits of one round under a watch command. A tool gets them in a row.
	saves []save
	// goals holds Slipway's target times as fractions of the CDK CLI's time, with the keys of contender.live. They apply to the default
	// packages.
	goals map[string]float64
	// noise has, for the same keys, the seconds by which a time varies between rounds even on an idle machine.
	noise map[string]float64
}

// save is an edit under a watch command.
type save struct {
	name string
	// pause precedes the edit. What one tool does after its deploy then does not slow down the next.
	pause time.Duration
}

const typingTime = 2 * time.Second

// initCase and pythonCase have the commands that `cdk init` writes.
var (
	tsxCase = sourceCase{
		name: "source", language: typeScript, command: "npx tsx app.ts",
		saves: []save{{"watch", typingTime}}, goals: map[string]float64{"watch": 0.14, "deploy": 0.35, "diff": 0.18},
	}
	initCase = sourceCase{
		name: "init", language: typeScript, command: "npx tsc && npx tsx app.ts",
		saves: []save{{"watch", typingTime}}, goals: map[string]float64{"watch": 0.13, "diff": 0.18},
	}
	// The next Python process needs a few seconds to get ready. The second save may come before that.
	pythonCase = sourceCase{
		name: "python", language: python, command: ".venv/bin/python3 app.py",
		saves: []save{{"watch", 15 * time.Second}, {"watch after 2 s", typingTime}},
		goals: map[string]float64{"watch": 0.22, "watch after 2 s": 0.44, "diff": 0.40},
		noise: map[string]float64{"watch after 2 s": 1},
	}
	largeCase = sourceCase{
		name: "large", language: largeTypeScript, command: initCase.command, commands: "watch,job",
		saves: []save{{"watch", typingTime}}, goals: map[string]float64{"watch": 0.10, "job": 0.33},
	}
)

// contender is a tool being measured, with its own copy of the example project.
type contender struct {
	tool
	project *project
	// live holds, for each edit, the seconds from saving the file until the function had its new code. It is keyed by the name of a
	// save, or by "deploy". The keys "diff" and "job" have the seconds that the whole command has taken.
	live map[string][]float64
}

// compareFromSource measures the time from saving a handler until Lambda has accepted its code.
func (b bench) compareFromSource(ctx context.Context, s site, app sourceCase) error {
	tools := b.editTools()
	if b.cdkd != "" {
		tools = append(tools, cdkdAt(b.cdkd, "cdk.out"))
	}
	var all []contender
	for _, t := range tools {
		p, err := newProject(s.work, "Source-"+t.name, app.language, b.modules)
		if err != nil {
			return err
		}
		// Bootstrap before the project has an app, because `cdk bootstrap` would run the app without bundling.
		if _, err := t.run(ctx, s.proxy, p.dir, t.setUp); err != nil {
			return err
		}
		if err := p.synthesize(ctx, b.slipway, app.command, s.proxy); err != nil {
			return err
		}
		if _, err := t.run(ctx, s.proxy, p.dir, t.deploy); err != nil {
			return err
		}
		all = append(all, contender{tool: t, project: p, live: map[string][]float64{}})
	}

	chosen := cmp.Or(b.commands, app.commands, "diff,watch,deploy")
	if strings.Contains(chosen, "diff") {
		if err := b.measureDiffs(ctx, s.proxy, all); err != nil {
			return err
		}
	}

	s.proxy.setLatency(editLatency)
	if strings.Contains(chosen, "watch") {
		if err := b.measureWatches(ctx, s.proxy, all, app.saves); err != nil {
			return err
		}
	}
	if strings.Contains(chosen, "deploy") {
		if err := b.measureDeploys(ctx, s.proxy, all, app.command); err != nil {
			return err
		}
	}
	if strings.Contains(chosen, "job") {
		if err := b.measureJobs(ctx, s.proxy, all, app.command); err != nil {
			return err
		}
	}
	return b.showFromSource(all, app)
}

// measureDiffs measures how long each tool takes to show the edit of one handler.
func (b bench) measureDiffs(ctx context.Context, at *latencyProxy, all []contender) error {
	fmt.Fprintln(os.Stderr, "measuring diff")
	for range b.rounds {
		for _, c := range all {
			if c.diff == nil {
				continue
			}
			if err := c.project.edit(); err != nil {
				return err
			}

			took, err := c.run(ctx, at, c.project.dir, c.diff)
			if err != nil {
				return err
			}
			c.live["diff"] = append(c.live["diff"], took.WallS)
			fmt.Fprintf(os.Stderr, "%s diff: %.2f s, with %.2f s of processor time\n", c.name, took.WallS, took.CPUS)
		}
	}
	return nil
}

// measureDeploys measures how long each tool's deploy command takes to run the app and deploy an edit.
func (b bench) measureDeploys(ctx context.Context, at *latencyProxy, all []contender, app string) error {
	fmt.Fprintln(os.Stderr, "measuring deploy")
	for range b.rounds {
		for _, c := range all {
			err := c.measure("deploy", func() ([]call, error) {
				took, err := c.run(ctx, at, c.project.dir, withApp(c.edit, app))
				return took.calls, err
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// withApp returns the command-line arguments with the value of --app replaced by app.
func withApp(args []string, app string) []string {
	args = slices.Clone(args)
	args[slices.Index(args, "--app")+1] = app
	return args
}

// measure edits a handler and runs the deploy callback, which returns the requests that were sent. It records the time from the edit to
// the end of the request that updated the function's code.
func (c contender) measure(how string, deploy func() ([]call, error)) error {
	saved := time.Now()
	if err := c.project.edit(); err != nil {
		return err
	}
	calls, err := deploy()
	if err != nil {
		return err
	}
	update, err := onlyCodeUpdate(calls)
	if err != nil {
		return fmt.Errorf("%s %s: %w", c.name, how, err)
	}
	took := seconds(update.ended.Sub(saved))
	c.live[how] = append(c.live[how], took)
	fmt.Fprintf(os.Stderr, "%s %s: first request after %.2f s, live after %.2f s, done after %.2f s\n",
		c.name, how, calls[0].began.Sub(saved).Seconds(), took, time.Since(saved).Seconds())
	return nil
}

// measureWatches measures how long each tool's watch command takes to deploy an edit. It skips the tools that have no such command. It
// starts all the watch commands first, and then edits each tool's project in turn.
func (b bench) measureWatches(ctx context.Context, at *latencyProxy, all []contender, saves []save) error {
	fmt.Fprintln(os.Stderr, "starting the watches")
	ctx, cancel := context.WithTimeout(ctx, time.Duration(b.rounds+1)*10*time.Minute)
	defer cancel()
	all = slices.DeleteFunc(slices.Clone(all), func(c contender) bool { return c.watch == nil })
	var outputs []*bufio.Scanner
	for _, c := range all {
		cmd := c.command(ctx, at, c.project.dir, c.watch)
		output, err := cmd.StdoutPipe()
		if err != nil {
			return err
		}
		cmd.Stderr = cmd.Stdout
		child.Group(cmd)
		if err := cmd.Start(); err != nil {
			return err
		}
		defer func() {
			child.Kill(cmd)
			_ = cmd.Wait() // the error only reports that the process was killed
		}()
		outputs = append(outputs, bufio.NewScanner(output))
	}
	for i, c := range all {
		if err := c.awaitDeploy(outputs[i]); err != nil {
			return err
		}
	}
	fmt.Fprintln(os.Stderr, "measuring watch")
	for range b.rounds {
		for i, c := range all {
			for _, edit := range saves {
				time.Sleep(edit.pause)
				at.take()
				err := c.measure(edit.name, func() ([]call, error) {
					err := c.awaitDeploy(outputs[i])
					return at.take(), err
				})
				if err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// awaitDeploy reads the output of the tool's watch command until that command reports its next finished deploy.
func (t tool) awaitDeploy(output *bufio.Scanner) error {
	var lines []string
	for output.Scan() {
		if strings.Contains(output.Text(), t.deployed) {
			return nil
		}
		lines = append(lines, output.Text())
	}
	return fmt.Errorf("%s watch has ended:\n%s", t.name, strings.Join(lines, "\n"))
}

func (b bench) showFromSource(all []contender, app sourceCase) error {
	fmt.Printf("From a saved file to a live function with `%s`, %d ms away, medians of %d; cdk hotswaps except in a job; diff has no added latency\n",
		app.command, editLatency.Milliseconds(), b.rounds)
	w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "command\ttime\tslipway / tool")
	for _, how := range slices.Sorted(maps.Keys(all[0].live)) {
		for _, c := range all {
			if len(c.live[how]) > 0 {
				fmt.Fprintf(w, "%s %s\t%.2f s\t× %.2f\n", c.name, how, c.median(how), all[0].median(how)/c.median(how))
			}
		}
	}

	results := b.sourceFigures(all, app)
	if len(results) == 0 {
		return w.Flush()
	}
	return errors.Join(w.Flush(), figures.Check("bench-peer", results))
}

// median returns the median of the seconds under one key of live.
func (c contender) median(how string) float64 {
	return middle(c.live[how], func(s float64) float64 { return s })
}

// sourceFigures returns the figures of a source case. The first contender is Slipway.
func (b bench) sourceFigures(all []contender, app sourceCase) (results []figures.Figure) {
	for _, how := range slices.Sorted(maps.Keys(all[0].live)) {
		ours := all[0].median(how)
		away := editLatency
		if how == "diff" {
			away = 0
		}

		for _, c := range all[1:] {
			switch {
			case c.name == "before" && away > 0:
				f := secondsBesideBefore(app.name+": "+how, ours, c.median(how))
				f.Slack = app.noise[how]
				results = append(results, f)
			case c.name == "cdk" && app.goals[how] > 0 && b.modules == "":
				results = append(results, ratioToPeer(app.name+": times cdk "+how, ours/c.median(how), app.goals[how], away))
			}
		}
	}
	return results
}
