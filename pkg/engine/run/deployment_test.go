package run_test

import (
	"context"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// app is a deployment: stacks in order, each with its template, what it depends on and its assets.
type app struct {
	command runlog.Command
	of      runlog.Command
	stacks  []appStack
	options request.Options
	planRun string
	// consented is that of the request.
	consented []plan.Consent
	// change, if set, edits the request.
	change func(*request.Request)
}

type appStack struct {
	name      string
	template  object
	dependsOn []string
	assets    []string
	protected bool
	values    map[string]string
	nested    map[string]request.Nested
	expected  *string
	tags      map[string]string
	part      stackgroup.Part
}

// submitApp submits a deployment and makes its execution.
func (w *world) submitApp(a app) *machine {
	w.Helper()
	req := request.Request{
		Version: request.Version, RunID: w.newRunID(), Command: a.command, Of: a.of,
		Submitted: request.Submitted{Caller: caller, Region: region, CreatedAt: w.clk.Now(), Consented: a.consented},
		Options:   a.options, PlanRun: a.planRun,
	}
	known := map[string]bool{}
	for _, s := range a.stacks {
		r := request.Stack{
			StackRef: stackRef(s.name), DisplayName: s.name, DependsOn: s.dependsOn,
			StackSubmitted: request.StackSubmitted{Assets: s.assets, TerminationProtection: s.protected},
		}
		r.ExpectedState, r.Tags = s.expected, s.tags
		r.Part = s.part
		if s.template != nil {
			r.TemplateKey, r.Nested = w.store(s.template), s.nested
			var err error
			if r.Parameters, r.NoEcho, err = w.engine.SealParameters(w.Context(), req.RunID, encoded(s.template), s.values); err != nil {
				w.Fatal(err)
			}
		}
		req.Stacks = append(req.Stacks, r)
		for _, id := range s.assets {
			if !known[id] {
				known[id] = true
				req.Assets = append(req.Assets, request.Asset{ID: id, Asset: assembly.Asset{ID: id, DisplayName: id}})
			}
		}
	}
	req.Hotswap = w.hotswap
	if a.change != nil {
		a.change(&req)
	}
	h := must(w.engine.Submit(context.Background(), req))(w)
	if again, err := w.engine.Submit(context.Background(), req); err != nil || again.RunID != h.RunID {
		w.Errorf("submitted twice: %+v, %v", again, err)
	}
	return w.start(h.Execution, h.RunID)
}

// chain is three stacks, each of which imports from the one before.
func chain() app {
	exporting := func(r object, id, name string) object {
		return object{"Resources": r, "Outputs": object{"Out": object{"Value": ref(id), "Export": object{"Name": name}}}}
	}
	return app{command: runlog.CommandDeploy, stacks: []appStack{
		{name: "One", template: exporting(object{"A": topic(object{})}, "A", "one"), assets: []string{"code"}},
		{name: "Two", template: exporting(object{"B": queue(object{"KmsMasterKeyId": importOf("one")})}, "B", "two"), dependsOn: []string{"One"}, assets: []string{"code", "data"}},
		{name: "Three", template: resources(object{"C": queue(object{"KmsMasterKeyId": importOf("two")})}), dependsOn: []string{"Two"}},
	}}
}

func destroyed(a app) app {
	a.command = runlog.CommandDestroy
	stacks := a.stacks
	a.stacks = nil
	for _, s := range stacks {
		s.template = nil
		a.stacks = append(a.stacks, s)
	}
	return a
}

func TestAChainOfStacks(t *testing.T) {
	for _, twice := range []bool{false, true} {
		w := newWorld(t)
		m := w.submitApp(chain())
		m.twice = twice
		w.succeeded(w.finish(m), did(counts{Created: 3}))
		equal(t, w.record("Two").Resources["B"].PhysicalID, w.record("Three").Resources["C"].Properties["KmsMasterKeyId"], "C reads %v")
		if imports := w.record("Two").Imports; len(imports) != 1 || imports[0].SourceStack != "One" || imports[0].ExportName != "one" {
			t.Errorf("imports of Two: %+v", imports)
		}
		exports := w.indexedExports()
		if exports["one"].ProducerStack != "One" || exports["two"].Value != w.record("Two").Resources["B"].PhysicalID {
			t.Errorf("exports %+v", exports)
		}
		if !twice && w.published["code"] != 1 {
			t.Errorf("published %v", w.published)
		}
		for _, ev := range append(w.events(m.runID, runlog.StackFinished), w.events(m.runID, runlog.StackStarted)...) {
			if ev.Command != runlog.CommandDeploy || ev.Root != m.runID || ev.ChildRun == "" || ev.Stack == "" {
				t.Errorf("got the event %+v, want one of this deploy that names a child run and a stack", ev)
			}
		}
		w.succeeded(w.finish(w.submitApp(destroyed(chain()))), lives(0))
		order := stepsOf(w)
		same(w, "order of the destroy", []string{"delete C", "delete B", "delete A"}, order[len(order)-3:])
	}
}

func TestAFailureInTheMiddleOfAChainLeavesOutWhatComesAfter(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create B", script{fails: fails(provider.KindInvalid)})
	m := w.submitApp(chain())
	w.failed(w.finish(m), because("B", ""), did(counts{Created: 1, Failed: 1}))
	got := map[string]runlog.Result{}
	for name, child := range w.children(m.runID) {
		got[name] = child.Result
	}
	same(w, "stacks", map[string]runlog.Result{"One": "SUCCEEDED", "Two": "FAILED", "Three": "FAILED"}, got)
	empty(t, w.cloud.steps("create C"), "Three was begun: %+v")
	equal(t, 1, len(w.events(m.runID, runlog.OpSkip)), "%d events tell of a skipped stack")
	w.cloud.script("create B", script{})
	w.succeeded(w.finish(w.submitApp(chain())), did(counts{Created: 2, Unchanged: 1}))
}

func TestAnAssetThatCannotBePublishedStopsItsStacks(t *testing.T) {
	w := newWorld(t)
	w.unpublishable["data"] = errors.New("the bucket is closed")
	m := w.submitApp(chain())
	w.failed(w.finish(m), summary("data"))
	empty(t, w.cloud.steps("create B"), "a stack that needs it was begun: %+v")
	equal(t, 1, len(w.events(m.runID, runlog.AssetFailed)), "%d events tell of the asset")
}

func TestAnAssetIsPublishedAgainAfterATransientFailure(t *testing.T) {
	w := newWorld(t)
	w.unpublishable["data"] = &provider.Error{Kind: provider.KindThrottled, Message: "slow down"}
	m := w.submitApp(chain())
	m.until(func() bool { return w.published["data"] == 2 })
	delete(w.unpublishable, "data")
	w.succeeded(w.finish(m))
	equal(t, 3, w.published["data"], "it was tried %d times")
}

// TestAPublisherThatDiesIsFollowedByAnother: the intent is there and nobody works on it.
func TestAPublisherThatDiesIsFollowedByAnother(t *testing.T) {
	for times, want := range map[int]runlog.Result{1: runlog.ResultSucceeded, 100: runlog.ResultFailed} {
		w := newWorld(t, times, " deaths")
		m := w.submitApp(chain())
		died := 0
		m.onItem = func(it step.Item) bool {
			if it.Op != "asset.data" || died == times {
				return false
			}
			died++
			w.faults.killAt("put op asset.data", died%2 == 0)
			var status run.OperationStatus
			_ = w.call(w.engine.HandlePublisher, run.PublishInput{RunID: m.runID, Wave: m.wave.Wave, Epoch: m.wave.Epoch, Op: it.Op}, &status)
			w.faults.revive()
			return true
		}
		w.is(want, w.finish(m))
	}
}

func TestAStackWhoseStartWasLostIsStartedAgain(t *testing.T) {
	w := newWorld(t)
	m := w.submitApp(chain())
	lost := 0
	m.onItem = func(it step.Item) bool {
		skip := it.Kind == "stack" && it.LogicalID == "Two" && lost < 3
		if skip {
			lost++
		}
		return skip
	}
	w.succeeded(w.finish(m))
	equal(t, 3, lost, "%d starts were lost")
	equal(t, 3, len(w.events(m.runID, runlog.StackStarted)), "%d starts are told")
}

// refusal is one as Step Functions tells it: what an operation does not list as its error has the service's name.
func refusal(name, code, message string) run.Refusal {
	return run.Refusal{
		Error: "StepFunctions." + name + "Exception",
		Cause: message + " (Service: AWSStepFunctions; Status Code: 400; Error Code: " + code + "; Request ID: 9c1e; Proxy: null)",
	}
}

// refusedStart is a deployment that is open, and the run of its second stack, which can't be started.
func refusedStart(t *testing.T, why run.Refusal) (w *world, m *machine, two runlog.Header) {
	w = newWorld(t, why.Cause)
	m = w.submitApp(chain())
	m.until(func() bool { return len(w.children(m.runID)) == 3 })
	two = w.children(m.runID)["Two"]
	w.unstartable[two.Execution] = why
	return w, m, two
}

func TestAStackThatCannotBeStartedFailsAndSaysWhy(t *testing.T) {
	for name, c := range map[string]struct {
		why          run.Refusal
		detail, next string
		twice        bool
	}{
		"nobody knows why": {run.Refusal{}, "never started", "slipway doctor", false},
		"its role may not": {
			refusal("AWSStepFunctions", "AccessDeniedException", "User: the role is not authorized to perform: states:StartExecution on resource: "+strings.Repeat("r", 400)+" because no policy allows it"),
			"StepFunctions.AccessDeniedException: User: the role is not authorized to perform: states:StartExecution", "allow states:StartExecution", true,
		},
		"its role is not trusted": {
			run.Refusal{Error: "States.TaskFailed", Cause: "The principal states.amazonaws.com is not authorized to assume the provided role."},
			"not authorized to assume", "trust states.amazonaws.com", false,
		},
		"there are too many":    {refusal("ExecutionLimitExceeded", "ExecutionLimitExceeded", "Too many"), "ExecutionLimitExceededException: Too many", "quota", false},
		"it is asked too often": {refusal("AWSStepFunctions", "ThrottlingException", "Rate exceeded"), "ThrottlingException: Rate exceeded", "a little later", false},
		"the machine is gone":   {refusal("StateMachineDoesNotExist", "StateMachineDoesNotExist", "State Machine Does Not Exist: 'm'"), "Does Not Exist: 'm'", "has been removed", false},
		"it came to nothing": {
			run.Refusal{Error: "StepFunctions.ExecutionAlreadyExistsException", Cause: "Execution Already Exists"}, "Execution Already Exists", "that execution", false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, m, two := refusedStart(t, c.why)
			m.twice = c.twice
			began := w.clk.Now()
			h := w.failed(w.finish(m), summary("stack Two could not be started"), because("", c.detail))
			two = w.failed(w.header(two.RunID))
			if took := w.clk.Now().Sub(began); took < time.Minute || took > 5*time.Minute {
				t.Errorf("it was given up after %s", took)
			}
			if h.Failure == nil || two.Failure == nil || !reflect.DeepEqual(h.Failure, two.Failure) {
				t.Fatalf("the deployment says %+v, the stack's run %+v", h.Failure, two.Failure)
			}
			if len(two.Diagnostics) != 1 || two.Diagnostics[0].Stack != "Two" || !strings.Contains(two.Diagnostics[0].Next, c.next) {
				t.Errorf("it is told %+v", two.Diagnostics)
			}
		})
	}
}

func TestTheErrorOfAStartDecidesHowOftenItIsRetried(t *testing.T) {
	for _, c := range []struct {
		why  run.Refusal
		want int
	}{
		{refusal("StateMachineDeleting", "StateMachineDeleting", "Deleting"), 1},
		{refusal("AWSStepFunctions", "AccessDeniedException", "Not authorized"), 3},
		{run.Refusal{}, 5},
		{refusal("AWSStepFunctions", "ThrottlingException", "Rate exceeded"), 15},
	} {
		w, m, _ := refusedStart(t, c.why)
		starts := 0
		m.onItem = func(it step.Item) bool {
			if it.LogicalID == "Two" {
				starts++
			}
			return false
		}
		w.failed(w.finish(m))
		equal(w, c.want, starts, "it was started %d times")
	}
}

func TestAStartThatWasRefusedAtFirstLeavesNothing(t *testing.T) {
	w, m, two := refusedStart(t, refusal("AWSStepFunctions", "ThrottlingException", "Rate exceeded"))
	m.onItem = func(it step.Item) bool {
		if op, err := w.log.Op(context.Background(), m.runID, it.Op); err == nil && op.Error != nil {
			delete(w.unstartable, two.Execution)
		}
		return false
	}
	w.succeeded(w.finish(m))
	equal(t, 0, len(w.unstartable), "%d stacks still can't be started")
	ops := must(w.log.Ops(context.Background(), m.runID))(t)
	for _, op := range ops {
		if op.Error != nil {
			t.Errorf("%s has the error %+v", op.OpID, op.Error)
		}
	}
}

func TestALateErrorOfAStartIsIgnored(t *testing.T) {
	w := newWorld(t)
	m := w.submitApp(chain())
	w.finish(m)
	ops := must(w.log.Ops(context.Background(), m.runID))(t)
	for _, op := range ops {
		if op.ChildRun == "" {
			continue
		}
		in := run.PlannerInput{Action: run.ActionUnstarted, RunID: m.runID, Epoch: op.Epoch, Op: op.OpID, Refusal: &run.Refusal{Error: "E"}, Execution: m.name}
		var status run.OperationStatus
		if err := w.call(w.engine.HandlePlanner, in, &status); err != nil {
			t.Fatal(err)
		}
		if again, err := w.log.Op(context.Background(), m.runID, op.OpID); err != nil || again.Error != nil || again.Version != op.Version {
			t.Errorf("%s has become %+v, %v", op.OpID, again, err)
		}
		in.Execution = "somebody-else"
		if err := w.call(w.engine.HandlePlanner, in, &status); err == nil {
			t.Error("an execution that does not carry the run is heard")
		}
	}
}

func TestAChildWhoseExecutionDiedIsRecoveredByItsParent(t *testing.T) {
	w := newWorld(t)
	m := w.submitApp(chain())
	var two *machine
	m.until(func() bool {
		for name, other := range w.machines {
			if strings.HasPrefix(name, "Two-") {
				two = other
			} else if other != m && !other.ended {
				other.step()
			}
		}
		return two != nil
	})
	two.until(two.atItem("B"))
	two.diesIn("B", runlog.OpSucceeded)
	two.stop()
	w.failed(w.finish(m), summary("the run was interrupted"))
	equal(t, 1, w.cloud.effects()["create B"], "B was created under %d tokens")
}

// TestADeploymentDiesAnywhere: its own execution ends after any number of calls; its stacks' go on.
func TestADeploymentDiesAnywhere(t *testing.T) {
	sample.Slow(t)
	for after := range 30 {
		w := newWorld(t, after)
		w.slow = true // It may also die between two steps of the planner.
		m := w.submitApp(chain())
		for range after {
			w.stepAll()
		}
		m.stop()
		for _, other := range w.running() {
			for !other.ended {
				other.step()
			}
		}
		w.settle(w.process("janitor"), m.runID)
		w.succeeded(w.finish(w.submitApp(chain())))
	}
}

func TestTheRecoveryOfADeploymentReleasesTheLocksOfItsClosedRuns(t *testing.T) {
	w := newWorld(t)
	m := w.submitApp(chain()).slowly()
	for !m.atClose() {
		w.stepAll()
	}
	m.stop()
	child := w.children(m.runID)["Two"]
	must(w.states.Acquire(t.Context(), child.Stack.Name, child.Stack.Region, child.Owner, "deploy"))(t)

	w.settle(w.process("janitor"), m.runID)

	if lock, err := w.states.ReadLock(t.Context(), child.Stack.Name, child.Stack.Region); err == nil {
		t.Errorf("the lock is still held by %s", lock.Owner)
	}
}

// TestEverythingDiesAnywhere: the deployment and its stacks.
func TestEverythingDiesAnywhere(t *testing.T) {
	sample.Slow(t)
	for after := range 40 {
		w := newWorld(t, after)
		w.slow = true // It may also die between two steps of the planner.
		m := w.submitApp(chain())
		for range after {
			w.stepAll()
		}
		for _, other := range w.running() {
			other.stop()
		}
		w.deadHolders["process-1"] = true
		w.settle(w.process("janitor"), m.runID)
		w.engine = w.process("process-2")
		w.succeeded(w.finish(w.submitApp(chain())))
	}
}

// TestADeploymentSurvivesEveryBrokenCall is the counterpart of the test for one stack.
func TestADeploymentSurvivesEveryBrokenCall(t *testing.T) {
	sample.Slow(t)
	w := newWorld(t)
	w.finish(w.submitApp(chain()))
	breaking(t, w.faults.names, most, func(t *testing.T, b breakage) {
		w := newWorld(t)
		m := w.submitApp(chain())
		b.call = max(b.call, w.faults.n+1) // the calls of the submission are the client's
		w.faults.strike(b)
		w.succeeded(w.finish(m))
	})
}

func TestARefusedDeploymentTouchesNothing(t *testing.T) {
	w := newWorld(t)
	bad := chain()
	bad.stacks[2].template = resources(object{"C": object{"Type": "AWS::Nowhere::Thing", "Properties": object{}}})
	h := w.failed(w.finish(w.submitApp(bad)), says("AWS::Nowhere::Thing"), calls())
	equal(t, 0, len(w.children(h.RunID)), "%d runs of stacks were made")
}
