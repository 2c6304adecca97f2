package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/tools/benchrun"
	"github.com/slipway-cdk/slipway/internal/tools/figures"
)

// teamSize is the size of the account in which the commands run.
type teamSize struct {
	// stacks are deployed by Slipway, and migrated by CloudFormation.
	stacks, migrated int
	// deploys is the length of the history. Each deploy has a run for every stack.
	deploys int
}

var (
	smallTeam = teamSize{stacks: 2, migrated: 2, deploys: 3}
	largeTeam = teamSize{stacks: 30, migrated: 10, deploys: 300}
)

// countedCommand is a row of the benchmark.
type countedCommand struct {
	// name is the default of line, which has the arguments. In those, PARAMETER stands for the name of the orphaned parameter.
	name, line string
	// goal is the target for the round trips of the large team, or 0.
	goal float64
	// prepare changes the app or the account. It also runs for a row that is left out, if a later one needs it.
	prepare func(*team, context.Context) error
	// changes is true if later rows depend on what the command has changed.
	changes bool
	// exitCode is the one that the command must end with.
	exitCode int
	// paced is an operation that a quota paces. Its round trips don't count.
	paced string
}

// countedCommands lists the rows in the order in which they run.
var countedCommands = []countedCommand{
	{name: "bootstrap --direct, first", line: "bootstrap --direct --yes", changes: true},
	{name: "bootstrap --direct, again", line: "bootstrap --direct --yes", goal: 10},
	{name: "list", prepare: (*team).deployHistory},
	{name: "outputs", goal: 4},
	{name: "outputs STACK", line: "outputs S1"},
	{name: "logs", goal: 4, paced: "FilterLogEvents"},
	{name: "logs --filter", line: "logs S1 --filter ERROR", paced: "FilterLogEvents"},
	{name: "invoke", line: "invoke S1/Fn", goal: 6},
	{name: "exec", line: "exec S1/Fn -- true", goal: 5},
	{name: "state list"},
	{name: "state show", line: "state show S1"},
	{name: "runs list", goal: 8},
	{name: "runs list STACK", line: "runs list S1", goal: 8},
	{name: "runs show STACK", line: "runs show S1", goal: 8},
	{name: "events", line: "events S1", goal: 8},
	{name: "cancel, without an open run", line: "cancel S1", exitCode: 1},
	{name: "completion of a stack", line: "__complete state show S"},
	{name: "the console's list of stacks", line: "console --json"},
	{name: "doctor"},
	{name: "gc", goal: 40},
	{name: "drift STACK", line: "drift S1"},
	{name: "drift --all", goal: 35},
	{name: "drift --revert", line: "drift S1 --revert --yes", prepare: (*team).causeDrift, changes: true},
	{name: "plan -o", line: "plan --all -o plan.json", prepare: (*team).changeParameter, changes: true},
	{name: "deploy --plan", line: "deploy --plan plan.json --yes", changes: true},
	{name: "diagnose", line: "diagnose S1", prepare: (*team).failDeploy},
	{name: "rollback", line: "rollback S1 --yes", changes: true},
	{name: "orphan", line: "orphan S1 Setting --yes", changes: true},
	{name: "import", line: "import S1 --resource Setting=PARAMETER --yes", goal: 40, changes: true},
	{name: "refactor", line: "refactor --yes", goal: 40, prepare: (*team).renameParameter, changes: true},
	{name: "rollout run, one step", line: "rollout run flow.yaml --environments environments.yaml", goal: 45, changes: true},
	{name: "rollout list"},
	{name: "revert --list"},
	{name: "revert STACK", line: "revert S1 --yes", prepare: (*team).deployAnotherChange},
	{name: "destroy STACK", line: "destroy S1 --exclusively --yes", changes: true},
	{name: "destroy --all", line: "destroy --all --yes", goal: 110, changes: true},
	{name: "migrate --check", prepare: (*team).deployWithCloudFormation},
	{name: "migrate --all", line: "migrate --all --yes", goal: 400},
	{name: "setup --dry-run", line: "setup teams.yaml --assembly plane --dry-run", prepare: (*team).prepareSetup},
	{name: "doctor, with a control plane", line: "doctor", goal: 30, prepare: (*team).installControlPlane},
}

// count is the result of a row.
type count struct{ trips, requests int }

// countCommands counts the sequential round trips and the requests of each command with --direct. Each program has an emulator of its own.
func (b bench) countCommands(ctx context.Context, s site, size teamSize) error {
	chosen, err := chooseCommands(b.commands)
	if err != nil {
		return err
	}

	tools := b.slipways("")
	counts := map[string]map[string]count{}
	var log bytes.Buffer
	err = b.atNewSites(ctx, s.work, len(tools), []site{s}, func(sites []site) (err error) {
		for i, t := range tools {
			if counts[t.name], err = countRows(ctx, &team{site: sites[i], tool: t, size: size}, chosen, &log); err != nil {
				return err
			}
		}
		return nil
	})
	if err := errors.Join(err, b.saveCalls(log.Bytes())); err != nil {
		return err
	}

	fmt.Printf("Round trips in a row / requests with --direct, for %d stacks after %d deploys\n", size.stacks, size.deploys)
	w := benchrun.Table(os.Stdout)
	var results []figures.Figure
	for _, c := range chosen {
		fmt.Fprintf(w, "%s\t", c.name)
		for _, t := range tools {
			fmt.Fprintf(w, "%s: %d / %d\t", t.name, counts[t.name][c.name].trips, counts[t.name][c.name].requests)
		}
		fmt.Fprintln(w)
		results = append(results, c.figures(size, counts["slipway"][c.name])...)
	}
	return errors.Join(w.Flush(), figures.Check("bench-commands", results))
}

// chooseCommands returns the rows whose names begin with a word of a list, or all rows if the list is empty.
func chooseCommands(list string) ([]countedCommand, error) {
	chosen := slices.DeleteFunc(slices.Clone(countedCommands), func(c countedCommand) bool {
		return !slices.ContainsFunc(strings.Split(list, ","), func(word string) bool { return strings.HasPrefix(c.name, word) })
	})
	if len(chosen) == 0 {
		return nil, fmt.Errorf("no row begins with %q", list)
	}
	return chosen, nil
}

// figures returns the figures of a row. The counts vary a little, because timers add requests and writes are combined.
func (c countedCommand) figures(size teamSize, n count) []figures.Figure {
	name := fmt.Sprintf("%d stacks, %s: ", size.stacks, c.name)
	trips := figures.Figure{Name: name + "round trips", Value: float64(n.trips), Tolerance: 0.15, Slack: 3}
	if size == largeTeam {
		trips.Goal = c.goal
	}
	return []figures.Figure{trips, {Name: name + "requests", Value: float64(n.requests), Tolerance: tolerance, Slack: 5}}
}

// countRows runs the rows up to the last chosen one, and counts the chosen ones. It adds their requests to log.
func countRows(ctx context.Context, t *team, chosen []countedCommand, log *bytes.Buffer) (map[string]count, error) {
	if err := t.writeApp(); err != nil {
		return nil, err
	}

	counts := map[string]count{}
	for _, c := range countedCommands {
		if len(chosen) == 0 {
			break
		}
		if c.prepare != nil {
			if err := c.prepare(t, ctx); err != nil {
				return nil, fmt.Errorf("preparing %s: %w", c.name, err)
			}
		}

		line := strings.ReplaceAll(cmp.Or(c.line, c.name), "PARAMETER", t.parameter)
		if c.name != chosen[0].name {
			if !c.changes {
				continue
			}
			if err := t.run(ctx, line); err != nil {
				return nil, err
			}
			continue
		}

		chosen = chosen[1:]
		fmt.Fprintf(os.Stderr, "%s: %s\n", t.tool.name, c.name)
		calls, err := t.runCounted(ctx, line)
		if exitCode(err) != c.exitCode {
			return nil, errors.Join(fmt.Errorf("%s must end with the exit code %d", c.name, c.exitCode), err)
		}

		trips := map[int]bool{}
		for _, call := range calls {
			fmt.Fprintf(log, "%s, %s: %d %s %s\n", t.tool.name, c.name, call.trip, call.service, call.operation)
			if call.operation != c.paced && call.trip > 0 {
				trips[call.trip] = true
			}
		}
		counts[c.name] = count{trips: len(trips), requests: len(calls)}
	}
	return counts, nil
}

// exitCode returns the exit code that an error of a process reports, or -1 for another error.
func exitCode(err error) int {
	if exited, ok := errors.AsType[*exec.ExitError](err); ok {
		return exited.ExitCode()
	}
	if err != nil {
		return -1
	}
	return 0
}
