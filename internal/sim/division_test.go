package sim

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/division"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These are the invariants that are checked when an app's resources are split among several stacks. Each text names the invariant in
// failure reports.
const (
	divisionsAgree = "every division of a graph deploys at once, and ends with the same resources and references"
	nothingDangles = "no live resource refers to one that was deleted"
	oneOwner       = "no export or slot has two owners"
)

func TestDivisionsWithoutFaults(t *testing.T) {
	playScenarios(t, 15, ShownDelete)
}

func TestDivisionsWithFaults(t *testing.T) {
	playScenarios(t, 40, "two runs at once", "a rival has won")
}

func TestDivisionsAfterFailures(t *testing.T) {
	playScenarios(t, 15)
}

func TestDivisionsWithWeakReferences(t *testing.T) {
	playScenarios(t, 20)
}

// divided is a simulation in which one set of interdependent resources is split among several stacks, so that references cross stacks.
type divided struct {
	*world
	graph    *division.Graph
	division division.Division
	// app holds the top-level stacks among which the resource graph is divided. The simulation also has other stacks, which conflict with
	// each other on purpose: they define the same export, or the same inline policy of a role.
	app []*stack
}

// divide replaces the simulation's app with an app whose resource graph is split among several stacks. It disables forced unlocks and
// writes by other tools. A run reserves what it changes, such as an export name, and both of those would ignore the reservation.
func divide(w *world) *divided {
	d := &divided{world: w, graph: division.NewGraph(w.seed / 2), division: division.Divide(w.seed)}
	for _, name := range d.division.Stacks() {
		s := &stack{name: name, env: home}
		if state.OutermostStack(name) == name {
			d.app = append(d.app, s)
		} else {
			d.app[len(d.app)-1].descendants = append(d.app[len(d.app)-1].descendants, s)
		}
	}
	w.stacks = slices.Clone(d.app)
	w.lagging = w.log
	w.s.faults.rate[ForceUnlock] = 0
	w.s.faults.rate[SecondWriter] = 0
	checked := 0
	w.s.beforeStep = func() {
		if w.mutations() != checked {
			checked = w.mutations()
			if dangling := d.topics().Dangling(); dangling != "" {
				w.violate(nothingDangles, "%s", dangling)
			}
		}
		w.injectFaultsBetweenSteps()
	}
	return d
}

// withoutFaults prepares a simulation in which no faults are injected, and returns the function that runs it. The function deploys four
// successive versions of the app. It plans each version first, and then deploys according to that plan.
func withoutFaults(w *world) func() {
	d := divide(w)
	w.stopFaults()
	return func() {
		for range 4 {
			d.deployAll()
			d.graph.Edit()
		}
		d.finish()
	}
}

// afterFailures is withoutFaults for an app whose edits first fail between a nested stack and its parent, without a rollback. The deploy
// that follows finds a nested stack with new outputs and an old resource, which its parent still uses.
func afterFailures(w *world) func() {
	d := divide(w)
	w.stopFaults()
	return func() {
		d.deployAll()
		for range 3 {
			d.graph.Edit()
			d.write(division.Parents)
			failing := order{command: runlog.CommandDeploy, stacks: d.app}
			failing.options.NoRollback = true
			d.submit(failing)
			w.quiesce()
			w.pause(15 * time.Minute) // The delete of a failed create's remnant may take that long, and would block the next one.

			d.deployAll()
		}
		d.finish()
	}
}

// withFaults prepares a simulation in which stacks fail. Users deploy, roll back and destroy individual stacks, sometimes concurrently.
func withFaults(w *world) func() {
	d := divide(w)
	return func() {
		for range 3 {
			d.submitAny(d.app, runlog.CommandDeploy)
			w.quiesce()
			for i := range w.rng.IntN(3) {
				if w.rng.IntN(2) == 0 {
					d.graph.Edit()
				}
				commands := []runlog.Command{runlog.CommandDeploy, runlog.CommandDeploy, runlog.CommandDeploy, runlog.CommandDestroy, runlog.CommandRollback}
				d.submitAny([]*stack{d.app[w.rng.IntN(len(d.app))]}, commands[w.rng.IntN(len(commands))])
				w.pause(time.Duration(w.rng.IntN(2)*w.rng.IntN(3000)) * time.Millisecond)
				if i > 0 {
					w.recordSituation("two runs at once")
				}
			}
			w.quiesce()
			d.graph.Edit()
		}
		d.submitRivals()
		w.quiesce()
		w.recover()
		w.checkAfterRecovery("after recovery")
		w.next(phaseRedeployed)
		w.quiesce()
		w.recover()
		d.checkRivals()
		d.deployAll()
		d.finish()
	}
}

// withWeakReferences is withFaults for an app that uses Fn::GetStackOutput. Such a reference stops neither a destroy nor a concurrent run,
// so one command follows the other, and none is a destroy.
func withWeakReferences(w *world) func() {
	d := divide(w)
	d.division = d.division.WithWeakReferences()
	play := func(stacks []*stack, command runlog.Command) {
		d.submitAny(stacks, command)
		w.quiesce()
		w.recover()
	}
	return func() {
		for range 3 {
			play(d.app, runlog.CommandDeploy)
			for range w.rng.IntN(4) {
				if w.rng.IntN(2) == 0 {
					d.graph.Edit()
				}
				commands := []runlog.Command{runlog.CommandDeploy, runlog.CommandDeploy, runlog.CommandDeploy, runlog.CommandRollback}
				play([]*stack{d.app[w.rng.IntN(len(d.app))]}, commands[w.rng.IntN(len(commands))])
			}
			d.graph.Edit()
		}
		w.checkAfterRecovery("after recovery")
		w.next(phaseRedeployed)
		w.quiesce()
		w.recover()
		d.deployAll()
		d.finish()
	}
}

func (d *divided) finish() {
	d.checkAfterRecovery("at the end")
	d.s.mu.Lock()
	defer d.s.mu.Unlock()
	d.finished = true
}

// write generates the templates for the current version of the resources, and gives each stack its own. If failing is not "", it names a
// stack whose deploy must fail.
func (d *divided) write(failing string) {
	app := d.division.Synthesize(d.graph, failing)
	for _, root := range d.app {
		root.dependsOn = app.DependsOn[root.name]
		for _, s := range append([]*stack{root}, root.descendants...) {
			s.customTemplate = app.Templates[s.name]
		}
	}
}

// submitAny submits the given command, such as a deploy, for the given stacks. Half of the time, the templates make one random stack fail.
func (d *divided) submitAny(stacks []*stack, command runlog.Command) {
	d.commands++
	d.restartCLI()
	failing := ""
	names := d.division.Stacks()
	if d.rng.IntN(2) == 0 {
		failing = names[d.rng.IntN(len(names))]
	}
	d.write(failing)
	o := order{command: command, stacks: stacks}
	o.options.NoRollback = d.rng.IntN(2) == 0
	d.submit(o)
}

func (d *divided) deployAll() {
	d.write("")
	o := order{command: runlog.CommandDeploy, stacks: d.app}
	d.showPlan(&o)
	id := d.submit(o)
	d.quiesce()
	if h, err := d.log.Header(context.Background(), id); err != nil || h.Result != runlog.ResultSucceeded {
		d.violate(divisionsAgree, "run %s is %s: %s", id, h.Result, failureOf(h))
	}
	if difference := d.graph.Difference(d.topics()); difference != "" {
		d.violate(divisionsAgree, "%s", difference)
	}
}

// submitRivals deploys two conflicting stacks concurrently. Both define the same export, or the same inline policy of a role.
func (d *divided) submitRivals() {
	const template = `{"Outputs": {"Out": {"Value": "x", "Export": {"Name": "export:%s"}}}, "Resources": {"Policy": {"Type": "AWS::IAM::Policy",
		"Properties": {"PolicyName": %q, "Roles": ["shared"], "PolicyDocument": {"Text": "%s/Policy"}}}}}`
	for _, name := range []string{"Rival1", "Rival2"} {
		export, policy := name, "contested"
		if d.seed%2 == 0 {
			export, policy = policy, export
		}
		s := &stack{name: name, env: home, customTemplate: fmt.Appendf(nil, template, export, policy, name)}
		d.stacks = append(d.stacks, s)
		d.restartCLI()
		d.submit(order{command: runlog.CommandDeploy, stacks: []*stack{s}})
	}
}

func (d *divided) checkRivals() {
	owners := 0
	for _, s := range d.stacks[len(d.app):] {
		rec, err := d.states.Look(context.Background(), s.name, region)
		if err != nil {
			continue // This stack has no state, because its deploy was rejected or rolled back.
		}
		if policy := rec.Resources["Policy"]; rec.Outputs["export:contested"] != nil || policy != nil && policy.Properties["PolicyName"] == "contested" {
			owners++
			d.recordSituation("a rival has won")
		}
	}
	if owners > 1 {
		d.violate(oneOwner, "both rivals have the contested %s", []string{"export", "policy"}[d.seed%2])
	}
}

func (d *divided) topics() division.Live {
	live := division.Live{}
	for _, t := range d.clouds[home].live {
		if !t.remnant {
			live[t.name] = textOf(t.typ, t.props)
		}
	}
	return live
}
