package run_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/testworld"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	account = "111111111111"
	region  = "eu-west-1"
	caller  = "me@host"
	// instance is the id that new stacks get.
	instance = "11111111-2222-4333-8444-555555555555"
)

// world is everything around an engine, and the engine.
type world struct {
	stores
	services
	base   *testworld.World
	clk    *clocktest.Fake
	faults *faults
	cloud  *cloud
	engine *run.Engine
	runs   int
	// machines are the executions, by name.
	machines map[string]*machine
	// unstartable executions can't be started, for the reason that is given if one is; vanishing ones are lost after the start.
	unstartable map[string]run.Refusal
	// deadHolders are processes that are known to be dead.
	deadHolders map[string]bool
	// slow is machine.slow for the executions that start from now on.
	slow bool
	// strays: in this test something exists that nothing names, and shall.
	strays bool
	// hotswap is request.Submitted.Hotswap for all runs.
	hotswap bool
}

// titled says in every failure which case of a test it is about.
type titled struct {
	testing.TB
	title string
}

func (t titled) Errorf(format string, args ...any) {
	t.Helper()
	t.TB.Errorf("%s: %s", t.title, fmt.Sprintf(format, args...))
}

func (t titled) Fatalf(format string, args ...any) {
	t.Helper()
	t.TB.Fatalf("%s: %s", t.title, fmt.Sprintf(format, args...))
}

// newHotswapWorld is newWorld for a test of what follows if a deploy returns before its service is stable.
func newHotswapWorld(t testing.TB, title ...any) *world {
	w := newWorld(t, title...)
	w.hotswap = true
	return w
}

// newWorld makes a world for a test, or for one case of it.
func newWorld(t testing.TB, title ...any) *world {
	if len(title) > 0 {
		t = titled{t, fmt.Sprint(title...)}
	}
	w := &world{
		clk: clocktest.NewFake(time.Date(2026, 11, 29, 21, 0, 0, 0, time.UTC)), faults: &faults{},
		machines: map[string]*machine{}, unstartable: map[string]run.Refusal{}, deadHolders: map[string]bool{},
		services: services{published: map[string]int{}, unpublishable: map[string]error{}, ssm: map[string]string{}},
	}
	w.base = testworld.New(t)
	w.base.Intercept = w.faults.call
	w.stores = stores{TB: t, objects: w.base.Objects, log: w.base.Log, states: w.base.States(w.clk)}
	w.clk.AutoAdvance = true
	w.cloud = newCloud(w.clk)
	w.engine = w.process("process-1")
	return w
}

// process is an engine in another process.
func (w *world) process(holder string) *run.Engine {
	return w.base.Connect(&run.Engine{
		Clock: w.clk, Providers: w.cloud, Assets: w, Facts: w, Executions: w, Holder: holder, NewInstance: func() string { return instance },
	})
}

// Running implements run.Executions.
func (w *world) Running(_ context.Context, name string) (bool, error) {
	m := w.machines[name]
	return m != nil && !m.ended, nil
}

// HolderAlive implements run.Executions.
func (w *world) HolderAlive(_ context.Context, holder string) bool { return !w.deadHolders[holder] }

// services publish assets and know facts.
type services struct {
	// published counts the publications of assets; unpublishable assets fail.
	published     map[string]int
	unpublishable map[string]error
	// outcome is what becomes of every asset, nil: it is published.
	outcome *asset.Outcome
	ssm     map[string]string
}

// Zones implements run.Facts.
func (*services) Zones(context.Context, string, string) ([]string, error) {
	return []string{region + "a", region + "b"}, nil
}

// SSMParameter implements run.Facts.
func (s *services) SSMParameter(_ context.Context, _, _, name string) (string, error) {
	if v, ok := s.ssm[name]; ok {
		return v, nil
	}
	return "", errors.New("there is no such parameter")
}

// Publish implements run.Publisher.
func (s *services) Publish(_ context.Context, a assembly.Asset, _ asset.Env) (asset.Outcome, error) {
	s.published[a.ID]++
	if err := s.unpublishable[a.ID]; err != nil {
		return asset.Outcome{}, err
	}
	if s.outcome != nil {
		return *s.outcome, nil
	}
	return asset.Outcome{Status: asset.Published}, nil
}

// object is a JSON object.
type object = map[string]any

func ref(id string) object          { return object{"Ref": id} }
func att(id, name string) object    { return object{"Fn::GetAtt": []any{id, name}} }
func importOf(export string) object { return object{"Fn::ImportValue": export} }

func topic(properties object) object {
	return object{"Type": "AWS::SNS::Topic", "Properties": properties}
}

func queue(properties object) object {
	return object{"Type": "AWS::SQS::Queue", "Properties": properties}
}

// resources is a template of these resources.
func resources(r object) object { return object{"Resources": r} }

// order is what a test asks for: a deploy of App, unless it says otherwise.
type order struct {
	stack    string
	command  runlog.Command
	template object
	options  request.Options
	change   func(*request.Request)
}

// submit requests a run of one stack and makes its execution.
func (w *world) submit(o order) *machine {
	w.Helper()
	o.stack, o.command = cmp.Or(o.stack, "App"), cmp.Or(o.command, runlog.CommandDeploy)
	id := w.newRunID()
	req := request.Request{
		Version: request.Version, RunID: id, Command: o.command, Options: o.options,
		Submitted: request.Submitted{Caller: caller, Region: region, CreatedAt: w.clk.Now()},
		Stacks:    []request.Stack{{StackRef: stackRef(o.stack), DisplayName: o.stack}},
	}
	if o.template != nil {
		req.Stacks[0].TemplateKey = w.store(o.template)
	}
	req.Hotswap = w.hotswap
	if o.change != nil {
		o.change(&req)
	}
	w.put("slipway/runs/"+id+"/request.json", req)
	h := runlog.Header{
		RunID: id, Kind: runlog.KindStack, Command: o.command, Stack: stackRef(o.stack), Root: id, Owner: state.Owner(caller, id),
		Status: runlog.StatusNew, CreatedAt: w.clk.Now(),
	}
	h.Execution = execution.Name(o.stack, o.command, id)
	must(w.log.CreateRun(w.Context(), h))(w)
	return w.start(h.Execution, id)
}

func stackRef(name string) addrs.StackRef {
	return addrs.StackRef{Account: account, Region: region, Name: name}
}

// deploy runs a deploy of the stack "App" to its end.
func (w *world) deploy(template object, options ...func(*request.Options)) runlog.Header {
	w.Helper()
	return w.finish(w.submitDeploy(template, options...))
}

func (w *world) submitDeploy(template object, options ...func(*request.Options)) *machine {
	w.Helper()
	o := order{template: template, options: request.Options{ForceStatefulRecreation: true}}
	for _, fn := range options {
		fn(&o.options)
	}
	return w.submit(o)
}

func noRollback(o *request.Options) { o.NoRollback = true }

func (w *world) destroy() runlog.Header {
	w.Helper()
	return w.finish(w.submit(order{command: runlog.CommandDestroy}))
}

// call invokes a handler with JSON, as Lambda does.
func (w *world) call(handler func(context.Context, []byte) ([]byte, error), in, out any) error {
	w.Helper()
	answer, err := handler(w.invocation(in), encoded(in))
	if err != nil {
		return err
	}
	if err := json.Unmarshal(answer, out); err != nil {
		w.Fatal(err)
	}
	return nil
}

// start makes an execution, unless one of that name is there.
func (w *world) start(name, runID string) *machine {
	if m := w.machines[name]; m != nil {
		return m
	}
	m := &machine{w: w, name: name, runID: runID, slow: w.slow}
	m.next = run.PlannerInput{Action: run.ActionOpen, RunID: runID, Execution: name, Proceed: true}
	w.machines[name] = m
	return m
}

// running lists the executions that run.
func (w *world) running() (out []*machine) {
	for _, name := range slices.Sorted(maps.Keys(w.machines)) {
		if m := w.machines[name]; !m.ended {
			out = append(out, m)
		}
	}
	return out
}

// stepAll makes a call of every execution that runs, and reports whether there is one.
func (w *world) stepAll() bool {
	w.Helper()
	all := w.running()
	for _, m := range all {
		if !m.ended { // one may have stopped another
			m.step()
		}
	}
	return len(all) > 0
}

// finish runs an execution, and those it starts, to the end, and returns the header.
func (w *world) finish(m *machine) runlog.Header {
	w.Helper()
	for i := 0; w.stepAll(); i++ {
		if i > 20000 {
			w.Fatalf("run %s does not come to an end: %s", m.runID, w.story(m.runID))
		}
	}
	w.sound(m.runID)
	return w.header(m.runID)
}

// finishOnly runs one execution to its end and no other.
func (w *world) finishOnly(m *machine) runlog.Header {
	w.Helper()
	for i := 0; !m.ended; i++ {
		m.step()
		if i > 2000 {
			w.Fatalf("run %s does not come to an end", m.runID)
		}
	}
	w.sound(m.runID)
	return w.header(m.runID)
}

// settle asks the janitor until the run is settled, and returns how long it was to wait.
func (w *world) settle(e *run.Engine, runID string) time.Duration {
	w.Helper()
	waited := w.awaitJanitor(e, runID)
	w.sound(runID)
	return waited
}

// awaitJanitor is settle without the checks, for a run whose relatives have died too.
func (w *world) awaitJanitor(e *run.Engine, runID string) time.Duration {
	w.Helper()
	var waited time.Duration
	for range 1000 {
		s, err := w.settleOnce(e, runID)
		if err != nil {
			w.faults.revive()
			w.clk.Advance(time.Second)
			continue
		}
		if s.Settled {
			return waited
		}
		waited += time.Duration(s.Seconds) * time.Second
		w.clk.Advance(time.Duration(s.Seconds) * time.Second)
	}
	w.Fatalf("run %s is not settled: %s", runID, w.story(runID))
	return 0
}

// settleOnce asks the janitor once.
func (w *world) settleOnce(e *run.Engine, runID string) (s run.Settled, err error) {
	w.Helper()
	err = w.call(e.HandleJanitor, run.SettleInput{Action: run.ActionSettle, RunID: runID}, &s)
	return s, err
}

func (w *world) newRunID() string {
	w.runs++
	w.clk.Advance(time.Second)
	return fmt.Sprintf("20261129T2100%05dZ-%08x", w.runs, w.runs)
}
