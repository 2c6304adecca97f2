package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/slipway-cdk/slipway/internal/tools/figures"
	"github.com/slipway-cdk/slipway/internal/util/child"
)

// These commands run the CDK app in the "source" and "init" benchmarks. The second command is the default that `cdk init` writes.
const (
	tsxCommand  = "npx tsx app.ts"
	initCommand = "npx tsc && npx tsx app.ts"
)

// sourceGoals holds Slipway's target times from saving a source file until its code is deployed, as fractions of the CDK CLI's time. It is
// keyed by the app's command, and then by Slipway's. The targets apply to the default npm packages.
var sourceGoals = map[string]map[string]float64{tsxCommand: {"watch": 0.13, "deploy": 0.35}, initCommand: {"watch": 0.17}}

// sourceCases has the name of the benchmark for each command of the app.
var sourceCases = map[string]string{tsxCommand: "source", initCommand: "init"}

// typingTime is the pause before each edit under a watch command. What one tool does after its deploy then does not slow down the next.
const typingTime = 2 * time.Second

// contender is a tool being measured, with its own copy of the example project.
type contender struct {
	tool
	project *project
	// live holds, for each edit, the seconds from saving the file until the function had its new code. It is keyed by the command that
	// deployed the edit: "watch" or "deploy".
	live map[string][]float64
}

// compareFromSource measures the time from saving a handler until Lambda has accepted its code.
func (b bench) compareFromSource(ctx context.Context, s site, command string) error {
	tools := b.editTools()
	if b.cdkd != "" {
		tools = append(tools, cdkdAt(b.cdkd, "cdk.out"))
	}
	var all []contender
	for _, t := range tools {
		p, err := newProject(s.work, "Source-"+t.name, b.modules)
		if err != nil {
			return err
		}
		// Bootstrap before the project has an app, because `cdk bootstrap` would run the app without bundling.
		if _, err := t.run(ctx, s.proxy, p.dir, t.setUp); err != nil {
			return err
		}
		if err := p.synthesize(ctx, b.slipway, command, s.proxy); err != nil {
			return err
		}
		if _, err := t.run(ctx, s.proxy, p.dir, t.deploy); err != nil {
			return err
		}
		all = append(all, contender{tool: t, project: p, live: map[string][]float64{}})
	}
	s.proxy.setLatency(editLatency)
	if err := b.measureWatches(ctx, s.proxy, all); err != nil {
		return err
	}
	if b.watchOnly {
		return b.showFromSource(all, command)
	}
	for range b.rounds {
		for _, c := range all {
			err := c.measure("deploy", func() ([]call, error) {
				took, err := c.run(ctx, s.proxy, c.project.dir, withApp(c.edit, command))
				return took.calls, err
			})
			if err != nil {
				return err
			}
		}
	}
	return b.showFromSource(all, command)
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
	fmt.Fprintf(os.Stderr, "%s %s: live after %.2f s, done after %.2f s\n", c.name, how, took, time.Since(saved).Seconds())
	return nil
}

// measureWatches measures how long each tool's watch command takes to deploy an edit. It skips the tools that have no such command. It
// starts all the watch commands first, and then edits each tool's project in turn.
func (b bench) measureWatches(ctx context.Context, at *latencyProxy, all []contender) error {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(b.rounds+1)*5*time.Minute)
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
	for range b.rounds {
		for i, c := range all {
			time.Sleep(typingTime)
			at.take()
			err := c.measure("watch", func() ([]call, error) {
				err := c.awaitDeploy(outputs[i])
				return at.take(), err
			})
			if err != nil {
				return err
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

func (b bench) showFromSource(all []contender, command string) error {
	fmt.Printf("From a saved file to a live function with `%s`, %d ms away, medians of %d; cdk hotswaps\n", command, editLatency.Milliseconds(), b.rounds)
	w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "command\ttime\tslipway / tool")
	var results []figures.Figure
	itself := func(s float64) float64 { return s }
	for _, how := range []string{"watch", "deploy"} {
		if len(all[0].live[how]) == 0 {
			continue
		}
		ours := middle(all[0].live[how], itself)
		for _, c := range all {
			if len(c.live[how]) == 0 {
				continue
			}
			theirs := middle(c.live[how], itself)
			fmt.Fprintf(w, "%s %s\t%.2f s\t× %.2f\n", c.name, how, theirs, ours/theirs)
			if goal := sourceGoals[command][how]; goal > 0 && c.name == "cdk" && b.modules == "" {
				name := sourceCases[command] + ": times cdk " + how
				results = append(results, figures.Figure{Name: name, Value: ours / theirs, Goal: goal, Tolerance: tolerance})
			}
		}
	}
	if len(results) == 0 {
		return w.Flush()
	}
	return errors.Join(w.Flush(), figures.Check("bench-peer", results))
}
