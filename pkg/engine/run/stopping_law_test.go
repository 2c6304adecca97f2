package run_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The law for stopping. A command is stopped before each write of the engine, once by a cancellation and once by a kill. Then:
//
//   - A result advises a rollback only if the rollback works, and says that it is refused only if it is.
//   - The command can be repeated. It needs consent again only for a removal or a switch that it had not begun.
//   - A deploy of the unchanged app creates no second store or key. If one has left the state, the result has advised its import.
//   - Two runs that have done the same operations leave the same sidecar, record and warnings, however they were stopped.

// A stoppable is a history that ends with the command to stop.
type stoppable struct {
	// deployed are the resources of the first deploy. Those of inner are in a nested stack if the case is nested.
	deployed, changed layoutOfApp
	// command is a deploy of changed unless it is set. A rollback follows a deploy of changed that has failed.
	command runlog.Command
}

type layoutOfApp struct{ outer, inner object }

const keyID = "0a1b2c3d-0000-4000-8000-000000000001"

func stoppables() map[string]stoppable {
	named := func(name string) object { return queue(object{"QueueName": name}) }
	retained := func(r object) object {
		return with(r, object{"DeletionPolicy": "Retain", "UpdateReplacePolicy": "Retain"})
	}
	key := func() object { return typed("KMS::Key", object{}) }
	encrypted := func() object { return retained(queue(object{"KmsMasterKeyId": ref("Key")})) }

	// The cleanup deletes First before the store, and Last after it.
	around := func(store object, more object) layoutOfApp {
		return layoutOfApp{
			outer: object{"Value": showing("1")},
			inner: with(object{"First": dependingOn(topic(object{}), "Store"), "Store": dependingOn(store, "Last"), "Last": topic(object{})}, more),
		}
	}
	without := layoutOfApp{outer: object{"Value": showing("2")}, inner: object{"Other": topic(object{})}}
	using := func(store object, outer object) layoutOfApp {
		return layoutOfApp{outer: outer, inner: object{"Store": store, "Use": showing(ref("Store")), "After": dependingOn(showing(ref("Store")), "Use")}}
	}
	failing := using(named("new"), nil)
	failing.inner["Bad"] = failingAfter("After")

	return map[string]stoppable{
		"the removal of a store":              {deployed: around(named("old"), nil), changed: without},
		"the removal of a retained store":     {deployed: around(encrypted(), object{"Key": key()}), changed: without},
		"the replacement of a store":          {deployed: using(named("old"), nil), changed: using(named("new"), nil)},
		"the replacement of a retained store": {deployed: using(retained(named("old")), nil), changed: using(retained(named("new")), nil)},
		"an automatic rollback":               {deployed: using(named("old"), nil), changed: failing},
		"a rollback":                          {deployed: using(named("old"), nil), changed: failing, command: runlog.CommandRollback},
		"a destroy":                           {deployed: around(encrypted(), object{"Key": key()}), command: runlog.CommandDestroy},
	}
}

func TestTheLawForStopping(t *testing.T) {
	sample.Slow(t)

	var cases []stoppingCase
	all := stoppables()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		cases = append(cases,
			stoppingCase{name: name, stoppable: all[name]},
			stoppingCase{name: name + " in a nested stack", stoppable: all[name], nested: true})
	}

	for _, c := range sample.Of(t, cases) {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			c.T = t
			c.stopEverywhere()
		})
	}
}

type stoppingCase struct {
	*testing.T
	name string
	stoppable
	nested bool
}

// A stopPoint is a way to stop a command, and the number of the call of a store before which that happens.
type stopPoint struct {
	kills bool
	call  int
}

func (p stopPoint) String() string {
	if p.kills {
		return fmt.Sprint("killed before call ", p.call)
	}
	return fmt.Sprint("cancelled before call ", p.call)
}

func (c stoppingCase) stopEverywhere() {
	w, m := c.begin("not stopped")
	w.finish(m)
	calls := slices.Clone(w.faults.names)

	// For each progress, the first cancellation and the first kill that have led to it.
	type witness struct {
		at   stopPoint
		left map[string]string
	}
	seen := map[string]map[bool]witness{}
	pairs := 0

	for _, at := range points(calls) {
		w, root := c.stop(at)
		progress := w.progressOf(root)
		left := w.leftByStop(root)
		if _, known := seen[progress][at.kills]; known {
			continue
		}

		if other, found := seen[progress][!at.kills]; found {
			pairs++
			same(w, fmt.Sprintf("after %s, what is left if it was %s", progress, other.at), other.left, left)
		} else {
			seen[progress] = map[bool]witness{}
		}
		seen[progress][at.kills] = witness{at, left}

		c.checkRollback(w, root)
		c.checkRepeat(c.stop(at))
		if c.command == runlog.CommandDestroy {
			c.checkRedeploy(c.stop(at))
		}
	}

	if pairs == 0 {
		c.Error("no kill has led to the same progress as a cancellation")
	}
}

// points returns both ways to stop before each write. An event changes no outcome, so its write is left out.
func points(calls []string) (all []stopPoint) {
	for i, name := range calls {
		if writes(name) && !strings.HasPrefix(name, "append ") {
			all = append(all, stopPoint{call: i + 1}, stopPoint{call: i + 1, kills: true})
		}
	}
	return all
}

func (c stoppingCase) appOf(w *world, commit string, l layoutOfApp, options request.Options) app {
	return from(commit, app{command: runlog.CommandDeploy, stacks: []appStack{w.placed(c.nested, l.outer, l.inner)}, options: options})
}

// commandToStop returns the last command of the history.
func (c stoppingCase) commandToStop(w *world, consent bool) app {
	if c.command != "" {
		return from("c2", app{command: c.command, stacks: []appStack{{name: "App"}}})
	}
	return c.appOf(w, "c2", c.changed, request.Options{ForceStatefulRecreation: consent})
}

// begin plays the history, and submits its last command.
func (c stoppingCase) begin(title any) (*world, *machine) {
	w := newWorld(c.T, title)
	w.strays = true // A released resource is in no state.
	w.slow = true
	w.cloud.script("create Key", script{id: keyID})

	w.succeeded(w.finish(w.submitApp(c.appOf(w, "c1", c.deployed, request.Options{}))))
	if c.command == runlog.CommandRollback {
		w.failed(w.finish(w.submitApp(c.appOf(w, "c2", c.changed, request.Options{ForceStatefulRecreation: true, NoRollback: true}))))
	}

	m := w.submitApp(c.commandToStop(w, true))
	*w.faults = faults{}
	return w, m
}

// stop plays the history up to a point, and returns the ID of the stopped deployment once all of its runs have ended.
func (c stoppingCase) stop(at stopPoint) (_ *world, root string) {
	w, m := c.begin(at)
	if at.kills {
		w.killAhead(at.call, m)
	} else {
		w.cancelAhead(at.call, m, new(bool))
		w.finish(m)
	}

	*w.faults = faults{}
	w.cloud.forget()
	return w, m.runID
}

// killAhead ends all executions just before the nth call of a store, and recovers their runs as the next command would.
func (w *world) killAhead(n int, root *machine) {
	w.faults.strike(breakage{call: n, dies: true})
	for !w.faults.struck && len(w.running()) > 0 {
		for _, m := range w.running() {
			if !w.faults.struck && !m.ended {
				m.step()
			}
		}
	}

	for _, m := range w.running() {
		m.stop()
	}
	*w.faults = faults{}
	w.deadHolders["process-1"] = true
	w.engine = w.process("process-2")
	w.clk.Advance(time.Second)

	for _, h := range w.runsOf(root.runID) {
		equal(w, nil, run.StopWaiting(w.Context(), w.engine, h), "stopping the waits: %v")
	}
	w.settle(w.engine, root.runID)
}

// runsOf returns the runs of a deployment's stacks and nested stacks.
func (w *world) runsOf(root string) []runlog.Header {
	all := must(w.log.ListRuns(w.Context(), runlog.Filter{Root: root}))(w)
	return slices.DeleteFunc(all, func(h runlog.Header) bool { return h.Kind != runlog.KindStack })
}

// progressOf describes the results of a deployment's runs, and the operations that they have begun.
func (w *world) progressOf(root string) string {
	var steps []string
	for _, h := range w.runsOf(root) {
		steps = append(steps, fmt.Sprintf("%s %s %s %s", h.Stack.Name, h.Command, h.Result, h.Rollback))
		if h.Decision == 0 {
			steps = append(steps, h.Stack.Name+" has not begun")
		}

		for _, op := range must(w.log.Ops(w.Context(), h.RunID))(w) {
			if op.Status != runlog.OpSkipped {
				steps = append(steps, fmt.Sprintf("%s/%s %s", h.Stack.Name, op.OpID, op.Status))
			}
		}
	}

	slices.Sort(steps)
	return strings.Join(steps, "; ")
}

// leftByStop returns the sidecars, the record and the warnings after a deployment, without what depends on the time or the number of saves.
func (w *world) leftByStop(root string) map[string]string {
	left := map[string]string{"the record": w.whatRuns("App")}

	for _, stack := range []string{"App", state.NestedStackName("App", "Kid")} {
		sidecar := found(w.states.LoadSidecar(w.Context(), stack, region))(w)
		if sidecar == nil {
			continue
		}

		var fields object
		equal(w, nil, json.Unmarshal(encoded(sidecar), &fields), "decoding the sidecar: %v")
		delete(fields, "previous")
		delete(fields["next"].(object), "stateDigest")
		if assets, ok := fields["assets"].(object); ok {
			delete(assets, "stateDigests")
		}
		left["the sidecar of "+stack] = stripped(w.TB, encoded(fields))
	}

	var warnings []string
	for _, d := range w.diagnosticsOf(root) {
		if d.Severity == diag.Warning {
			warnings = append(warnings, d.Stack+": "+d.Summary)
		}
	}
	slices.Sort(warnings)
	left["the warnings"] = strings.Join(warnings, "\n")
	return left
}

func (w *world) diagnosticsOf(root string) (all diag.Diagnostics) {
	for _, h := range w.runsOf(root) {
		all = append(all, h.Diagnostics...)
	}
	return all
}

// advisedIn reports whether the advice of one of a deployment's runs has all of the texts.
func (w *world) advisedIn(root string, parts ...string) bool {
	return slices.ContainsFunc(w.diagnosticsOf(root), func(d diag.Diagnostic) bool {
		return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(d.Next, part) })
	})
}

// checkRollback compares what a stopped deploy says about a rollback with what that rollback does.
func (c stoppingCase) checkRollback(w *world, root string) {
	stopped := w.children(root)["App"]
	if c.command != "" || stopped.Result != runlog.ResultFailed {
		return
	}
	advised := w.advisedIn(root, "slipway rollback")
	c.checkImportIsAdvised(w, root)
	journaled := w.journal() != nil

	h := w.rollBackApp()

	refused := h.Result == runlog.ResultFailed
	if refused && advised {
		w.Errorf("the advised rollback fails: %s", w.story(h.RunID))
	}
	equal(w, refused, stopped.RefusesRollback(), "the stopped run says that a rollback is refused: %v")
	if journaled && h.Result == runlog.ResultSucceeded {
		equal(w, "c1", w.whatRuns("App"), "after the rollback, the record says %q")
	}
}

// checkImportIsAdvised fails if a stopped command has released a store or a key without naming the command that brings it back.
func (c stoppingCase) checkImportIsAdvised(w *world, root string) (released []string) {
	tracked := map[string]bool{}
	for _, stack := range []string{"App", state.NestedStackName("App", "Kid")} {
		if rec := w.record(stack); rec != nil {
			for id := range rec.Resources {
				tracked[id] = true
			}
		}
	}

	for id, r := range w.cloud.live {
		if (r.LogicalID != "Store" && r.LogicalID != "Key") || tracked[r.LogicalID] {
			continue
		}
		released = append(released, r.LogicalID)
		if !w.advisedIn(root, "slipway import", r.LogicalID+"="+id) {
			w.Errorf("%s has left the state, and no advice imports it: %v", id, w.diagnosticsOf(root))
		}
	}
	return released
}

// checkRepeat repeats the stopped command without consent, which is how the advice prints it.
func (c stoppingCase) checkRepeat(w *world, root string) {
	if c.changed.inner["Bad"] != nil && c.command == "" {
		return // It would fail again.
	}
	cleaning := w.hasBegunCleanup(root)
	replaced := w.hasReplacedStore()

	h := w.finish(w.submitApp(c.commandToStop(w, false)))
	if h.Failure.HasCode(codes.DataLoss) && !cleaning {
		if replaced && strings.Contains(h.Failure.Detail, "Store") {
			w.Errorf("the delete of the old store needs consent again: %s", h.Failure.Detail)
		}
		h = w.finish(w.submitApp(c.commandToStop(w, true)))
	}

	w.succeeded(h)
	if cleaning || replaced {
		empty(w, slices.Concat(w.cloud.steps("create Store"), w.cloud.steps("create Key")), "the repeat has created %+v")
	}
	if c.command == runlog.CommandRollback {
		equal(w, "c1", w.whatRuns("App"), "after the rollback, the record says %q")
	}
}

// hasBegunCleanup reports whether a run of a deployment has begun to remove a resource.
func (w *world) hasBegunCleanup(root string) bool {
	return slices.ContainsFunc(w.runsOf(root), func(h runlog.Header) bool {
		return slices.ContainsFunc(must(w.log.Ops(w.Context(), h.RunID))(w), func(op runlog.Op) bool {
			return op.Action == plan.ActionDelete && op.Status != runlog.OpSkipped
		})
	})
}

// hasReplacedStore reports whether the replacement of the store exists.
func (w *world) hasReplacedStore() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(w.cloud.live)), func(r thing) bool { return r.Properties["QueueName"] == "new" })
}

// checkRedeploy deploys the unchanged app after a destroy that has not succeeded.
func (c stoppingCase) checkRedeploy(w *world, root string) {
	if w.children(root)["App"].Result == runlog.ResultSucceeded {
		return
	}
	released := c.checkImportIsAdvised(w, root)

	w.succeeded(w.finish(w.submitApp(c.appOf(w, "c1", c.deployed, request.Options{}))))

	if !slices.Contains(released, "Store") {
		empty(w, slices.Concat(w.cloud.steps("create Store"), w.cloud.steps("create Key")), "the deploy has created %+v")
	}
}
