package run_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/macro"
	"github.com/slipway-cdk/slipway/pkg/aws/macro/macrotest"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// macroWorld is a world whose CloudFormation runs the macro Queues, which writes a queue for each name, and the number of
// the change set that it was run for.
type macroWorld struct {
	*world
	service *macrotest.Service
	// failure is why the macro fails; actings are on whose behalf it was called.
	failure string
	actings []acting.Acting
	// mu protects actings, because the stacks of a deployment are planned concurrently.
	mu sync.Mutex
}

func newMacroWorld(t testing.TB) *macroWorld {
	mw := &macroWorld{world: newWorld(t)}
	mw.service = &macrotest.Service{Polls: 2, Around: mw.around, Macro: mw.queues}
	mw.engine = mw.process("process-1")
	return mw
}

// process is an engine with macros in another process.
func (mw *macroWorld) process(holder string) *run.Engine {
	e := mw.world.process(holder)
	e.Macros = &macro.Expander{CloudFormation: mw.service, Clock: mw.clk}
	return e
}

func (mw *macroWorld) around(ctx context.Context, call string, do func() error) error {
	mw.mu.Lock()
	mw.actings = append(mw.actings, acting.Of(ctx))
	mw.mu.Unlock()
	return mw.faults.around(call, do)
}

func (mw *macroWorld) queues(in *cloudformation.CreateChangeSetInput, n int) (string, string) {
	if mw.failure != "" {
		return "", mw.failure
	}
	var t map[string]any
	if err := json.Unmarshal([]byte(aws.ToString(in.TemplateBody)), &t); err != nil {
		return "", err.Error()
	}
	delete(t, "Transform")
	out := object{}
	for _, name := range t["Queues"].([]any) {
		out[name.(string)] = queue(object{"VisibilityTimeout": n})
	}
	delete(t, "Queues")
	t["Resources"] = out
	body, err := json.Marshal(t)
	if err != nil {
		return "", err.Error()
	}
	return string(body), ""
}

// timeouts are what the macro has written: for which change set each queue of a stack was made.
func (mw *macroWorld) timeouts(stack string) map[string]string {
	mw.Helper()
	out := map[string]string{}
	for id, r := range mw.record(stack).Resources {
		out[id] = fmt.Sprint(r.Properties["VisibilityTimeout"])
	}
	return out
}

// clean checks that nothing is left of the macros.
func (mw *macroWorld) clean() {
	mw.Helper()
	empty(mw, mw.service.Standing(), "the transient stacks %v are left")
}

func queuesOf(names ...any) object { return object{"Transform": "Queues", "Queues": names} }

// twoOfMacros is a deployment of two stacks with macros and one without.
func twoOfMacros() app {
	return app{command: runlog.CommandDeploy, stacks: []appStack{
		{name: "One", template: queuesOf("A")},
		{name: "Plain", template: resources(object{"P": topic(object{})})},
		{name: "Two", template: queuesOf("B", "C"), dependsOn: []string{"One"}},
	}}
}

func TestMacrosRunOnceForADeploymentAndItsStacks(t *testing.T) {
	mw := newMacroWorld(t)
	m := mw.submitApp(twoOfMacros())
	m.step()
	if got := len(mw.service.Standing()); got != 2 || m.steps[0].Kind != step.Wait {
		t.Errorf("after the first look %d change sets are being made, and the answer is %+v", got, m.steps[0])
	}
	mw.succeeded(mw.finish(m), did(counts{Created: 4}))
	equal(t, 2, len(mw.service.Created()), "%d change sets were made")
	same(mw, "for which change set they were made", map[string]string{"B": "2", "C": "2"}, mw.timeouts("Two"))
	told := map[string]string{}
	for _, ev := range mw.events(m.runID, runlog.RunningMacros) {
		told[ev.Stack] = ev.Message
	}
	if len(told) != 2 || told["One"] == "" || told["Two"] == "" {
		t.Errorf("it is told by %v", told)
	}
	for _, a := range mw.actings {
		if a.Stack.Account != account || a.Stack.Region != region {
			t.Errorf("a call was made for %+v", a)
		}
	}
	mw.clean()
}

func TestADeployTakesTheTemplateThatItsPlanWasMadeFrom(t *testing.T) {
	mw := newMacroWorld(t)
	a := twoOfMacros()
	a.command, a.of = runlog.CommandPlan, runlog.CommandDeploy
	planned := mw.submitApp(a)
	mw.succeeded(mw.finish(planned))
	mw.clean()

	bound := twoOfMacros()
	bound.planRun = planned.runID
	m := mw.submitApp(bound)
	mw.succeeded(mw.finish(m), did(counts{Created: 4}))
	equal(t, 2, len(mw.service.Created()), "%d change sets were made")

	// Another run of the macros makes something else: what is bound to the plan must not be that.
	mw.succeeded(mw.finish(mw.submitApp(twoOfMacros())), did(counts{Updated: 3, Unchanged: 1}))
	mw.clean()
}

func TestADeployWhoseShownTemplateIsGoneIsRefusedWhereTheMacrosMakeAnother(t *testing.T) {
	mw := newMacroWorld(t)
	a := app{command: runlog.CommandPlan, of: runlog.CommandDeploy, stacks: []appStack{{name: "One", template: queuesOf("A")}}}
	planned := mw.submitApp(a)
	mw.finish(planned)
	var views struct {
		Bindings map[string]struct{ Expanded string }
	}
	obj, err := mw.objects.Get(context.Background(), "slipway/runs/"+planned.runID+"/view.json")
	if err != nil || json.Unmarshal(obj.Body, &views) != nil {
		t.Fatal(err)
	}
	for _, b := range views.Bindings {
		if err := mw.objects.Delete(t.Context(), b.Expanded, objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
	}
	a.command, a.of, a.planRun = runlog.CommandDeploy, "", planned.runID
	mw.failed(mw.finish(mw.submitApp(a)), summary("has changed since its plan was shown"))
	mw.clean()
}

func TestMacrosRunAgainForOtherParameters(t *testing.T) {
	mw := newMacroWorld(t)
	template := queuesOf("A")
	template["Parameters"] = object{"Size": object{"Type": "String", "Default": "s"}}
	deploy := func(parameters map[string]string) {
		t.Helper()
		m := mw.submit(order{template: template, change: func(r *request.Request) { r.Stacks[0].Parameters = parameters }})
		mw.succeeded(mw.finish(m))
	}
	deploy(nil)
	deploy(map[string]string{"Size": "xl"})
	deploy(nil) // it keeps the value
	var sent []string
	for _, in := range mw.service.Created() {
		got := ""
		for _, p := range in.Parameters {
			got = aws.ToString(p.ParameterValue)
		}
		sent = append(sent, got)
	}
	same(mw, "sizes", []string{"", "xl", "xl"}, sent)
	mw.clean()
}

func TestMacrosThatFailAreNotRunAgainByTheSameDeployment(t *testing.T) {
	mw := newMacroWorld(t)
	mw.failure = "Transform 1::Queues failed with: boom"
	a := twoOfMacros()
	h := mw.failed(mw.finish(mw.submitApp(a)))
	equal(t, 2, len(h.Diagnostics), "there are %d diagnostics")
	for i, name := range []string{"One", "Two"} {
		if d := h.Diagnostics[i]; d.Stack != name || d.Summary != "the macros have failed" || !strings.Contains(d.Detail, "boom") || d.Next == "" {
			t.Errorf("got %+v", d)
		}
	}
	equal(t, 2, len(mw.service.Created()), "%d change sets were made")
	mw.clean()
	empty(t, mw.cloud.calls, "something was deployed: %+v")
}

func TestAnUnresponsiveServiceIsRetriedUntilTheTimeout(t *testing.T) {
	mw := newMacroWorld(t)
	mw.service.Around = func(context.Context, string, func() error) error { return errors.New("no route to host") }
	began := mw.clk.Now()
	mw.failed(mw.deploy(queuesOf("A")), says("no route to host"))
	if took := mw.clk.Now().Sub(began); took < macro.Timeout || took > macro.Timeout+time.Minute {
		t.Errorf("it took %s", took)
	}
}

func TestARejectionByEarlyValidationIsRetriedUnderAnotherName(t *testing.T) {
	mw := newMacroWorld(t)
	mw.service.Macro = func(in *cloudformation.CreateChangeSetInput, n int) (string, string) {
		if n < 3 {
			return "", "validation failed: [AWS::EarlyValidation::ResourceExistenceCheck]"
		}
		return mw.queues(in, n)
	}
	mw.succeeded(mw.deploy(queuesOf("A")))
	names := map[string]bool{}
	for _, in := range mw.service.Created() {
		names[aws.ToString(in.StackName)] = true
	}
	if len(names) != 3 {
		t.Errorf("the stacks were %v", names)
	}
	mw.clean()
}

func TestARunThatIsCancelledWhileItsMacrosRunLeavesNothing(t *testing.T) {
	for _, deployment := range []bool{false, true} {
		mw := newMacroWorld(t)
		mw.service.Polls = -1
		var m *machine
		if deployment {
			m = mw.submitApp(twoOfMacros())
		} else {
			m = mw.submitDeploy(queuesOf("A"))
		}
		m.proceed(5)
		if len(mw.service.Standing()) == 0 {
			t.Fatal("no macro is running")
		}
		mw.cancel(m.runID)
		mw.cut(mw.finish(m))
		mw.clean()
		mw.service.Polls = 0
		if !deployment {
			mw.succeeded(mw.deploy(queuesOf("A")))
		}
	}
}

// A twin has read the template and deleted the stack when this process comes to make it: that one is not needed, and
// must not stay.
func TestALateProcessLeavesNoStack(t *testing.T) {
	mw := newMacroWorld(t)
	m := mw.submitDeploy(queuesOf("A"))
	twin := mw.process("process-2")
	mw.faults.meanwhile("create change set", func() {
		for range 10 {
			current := must(m.ask(twin, 1))(t)
			if current.Kind != step.Wait {
				break
			}
			mw.clk.Advance(time.Duration(current.Seconds) * time.Second)
		}
		mw.clean()
	})
	mw.succeeded(mw.finish(m))
	equal(t, 2, len(mw.service.Created()), "%d change sets were made: the late one was not")
	mw.clean()
}

// A process may be late beyond the end of the deployment.
func TestAProcessThatIsLateBeyondTheEndLeavesNoStack(t *testing.T) {
	mw := newMacroWorld(t)
	m := mw.submitDeploy(queuesOf("A"))
	mw.faults.meanwhile("create change set", func() { mw.settle(mw.process("janitor"), m.runID) })
	m.step()
	equal(t, 1, len(mw.service.Created()), "%d change sets were made")
	mw.clean()
}

// TestMacrosSurviveEveryBrokenCall: the state machine repeats the call that a fault has ended.
func TestMacrosSurviveEveryBrokenCall(t *testing.T) {
	a := app{command: runlog.CommandDeploy, stacks: []appStack{{name: "One", template: queuesOf("A")}, {name: "Two", template: queuesOf("B")}}}
	breaking(t, macroCalls(t, a), others, func(t *testing.T, b breakage) {
		mw := newMacroWorld(t)
		m := mw.submitApp(a)
		mw.faults.strike(b)
		mw.succeeded(mw.finish(m))
		equal(t, 2, len(mw.service.Created()), "%d change sets were made")
		mw.clean()
	})
}

// TestADeadExecutionLeavesNoMacros: the execution ends with the call that breaks, the janitor comes, and then the next
// deploy.
func TestADeadExecutionLeavesNoMacros(t *testing.T) {
	a := app{command: runlog.CommandDeploy, stacks: []appStack{{name: "One", template: queuesOf("A")}}}
	breaking(t, macroCalls(t, a), others, func(t *testing.T, b breakage) {
		if !b.dies {
			return
		}
		mw := newMacroWorld(t)
		m := mw.submitApp(a)
		mw.faults.strike(b)
		for !mw.faults.struck && len(mw.running()) > 0 {
			for _, each := range mw.running() {
				if !mw.faults.struck {
					each.step()
				}
			}
		}
		for _, each := range mw.running() {
			each.stop()
		}
		mw.faults.revive()
		mw.faults.breaks = 0
		mw.deadHolders["process-1"] = true
		janitor := mw.process("janitor")
		// A stack's run that has died after it has closed keeps its lock until the janitor comes for its own execution.
		mw.awaitJanitor(janitor, m.runID)
		for _, child := range mw.children(m.runID) {
			mw.settle(janitor, child.RunID)
		}
		mw.sound(m.runID)
		mw.clean()
		mw.engine = mw.process("process-2")
		mw.succeeded(mw.finish(mw.submitApp(a)))
		mw.clean()
	})
}

// macroCalls are the calls of a deployment.
func macroCalls(t *testing.T, a app) []string {
	mw := newMacroWorld(t)
	mw.finish(mw.submitApp(a))
	return mw.faults.names
}

// others are most of the calls that macros do not add: other tests break them.
func others(k int, name string) bool {
	ofMacros := strings.Contains(name, "change set") || strings.Contains(name, "get template") || strings.Contains(name, "delete stack") || strings.Contains(name, "/macros/")
	return k%sampled != 0 && !ofMacros
}

func TestAStackThatCannotBeDeletedIsAWarningAndKeepsNoRunFromClosing(t *testing.T) {
	mw := newMacroWorld(t)
	mw.service.Around = func(_ context.Context, call string, do func() error) error {
		if call == "delete stack" {
			return &smithy.GenericAPIError{Code: "AccessDenied", Message: "no"}
		}
		return do()
	}
	h := mw.deploy(queuesOf("A"))
	mw.succeeded(h, says(mw.service.Standing()[0]+" is left over from running macros"))
	equal(t, 1, len(h.Diagnostics), "there are %d diagnostics")
}

func TestTheRoleOfTheStackIsThatOfItsMacrosAndOfTheirCleanup(t *testing.T) {
	mw := newMacroWorld(t)
	role := acting.Role{ARN: "arn:aws:iam::" + account + ":role/r", ExternalID: "x"}
	m := mw.submit(order{template: queuesOf("A"), change: func(r *request.Request) { r.Stacks[0].Role = &role }})
	m.step()
	mw.cancel(m.runID)
	mw.finish(m)
	mw.clean()
	if len(mw.actings) != 2 { // made, deleted
		t.Errorf("%d calls were made", len(mw.actings))
	}
	for _, a := range mw.actings {
		if a.Role != role || a.RunID != m.runID || a.Stack != stackRef("App") {
			t.Errorf("a call was made for %+v", a)
		}
	}
}
