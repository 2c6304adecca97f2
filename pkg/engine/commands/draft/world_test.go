package draft_test

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/scripted"
	"github.com/slipway-cdk/slipway/internal/testsupport/standins/cloudformation"
	"github.com/slipway-cdk/slipway/internal/testsupport/testworld"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	account = "111111111111"
	region  = "eu-west-1"
)

type object = map[string]any

// ids has physical IDs by logical ID.
type ids = map[string]string

// world is an engine with a scripted cloud and a stand-in for CloudFormation.
type world struct {
	*testing.T
	*testworld.World
	clock  *clocktest.Fake
	engine *run.Engine
	cloud  *scripted.Cloud
	cfn    *cloudformation.StandIn
	// changes lists the steps that the engine has sent to the cloud.
	changes []string
	runs    int

	crash *testworld.Crash
	// retries makes an execution repeat the invocation that has crashed. Otherwise the execution dies with it.
	retries bool
	running map[string]bool
	// dead has the janitor's input for each execution that has died.
	dead []run.SettleInput
}

func newWorld(t *testing.T) *world {
	w := &world{T: t, World: testworld.New(t), clock: clocktest.NewFake(time.Date(2026, 5, 4, 0, 0, 0, 0, time.UTC)), running: map[string]bool{}}
	w.clock.AutoAdvance = true
	w.cloud = scripted.New(w.clock.Now)
	w.cloud.OnCall = func(step string, _ provider.Request) { w.changes = append(w.changes, step) }
	w.cfn = cloudformation.New(w.cloud)
	w.engine = w.Connect(&run.Engine{
		Clock: w.clock, Providers: &provider.Registry{Fallback: w.cloud}, CloudFormation: w.cfn, Executions: w, Lookups: run.Lookups{Inventory: w},
	})
	w.crashAfter(0)
	return w
}

// Identifiers lists the cloud's resources of a type.
func (w *world) Identifiers(_ context.Context, _, _, typeName string) ([]string, error) {
	return slices.DeleteFunc(w.cloud.IDs(), func(id string) bool { return w.cloud.Live[id].Type != typeName }), nil
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) encode(v any) []byte {
	w.Helper()
	body, err := json.Marshal(v)
	w.must(err)
	return body
}

// bucket declares a bucket. With an empty name, it has no custom name.
func bucket(name string) object {
	properties := object{}
	if name != "" {
		properties["BucketName"] = name
	}
	return object{"Type": "AWS::S3::Bucket", "Properties": properties}
}

func with(o object, key string, value any) object {
	o[key] = value
	return o
}

func resources(r object) object { return object{"Resources": r} }

// addBuckets creates buckets that no stack owns.
func (w *world) addBuckets(names ...string) {
	for _, name := range names {
		w.cloud.Live[name] = scripted.Resource{Type: "AWS::S3::Bucket", Properties: object{"BucketName": name}}
	}
}

// stack stores a template, and returns the stack for a request.
func (w *world) stack(name string, template object) request.Stack {
	w.Helper()
	key, err := w.engine.KeepTemplate(w.Context(), w.encode(template), "template")
	w.must(err)
	return request.Stack{
		StackRef: addrs.StackRef{Account: account, Region: region, Name: name}, DisplayName: name,
		StackSubmitted: request.StackSubmitted{TemplateKey: key},
	}
}

// outerTemplate and innerTemplate are those of the stack App and of its nested stack Inner.
func outerTemplate() object {
	return object{
		"Resources": object{
			"Logs": bucket("logs"),
			"Inner": object{
				"Type": resourcetype.Stack, "Metadata": object{"aws:asset:path": "inner.json"},
				"Properties": object{"TemplateURL": "https://s3.amazonaws.com/assets/inner.json"},
			},
		},
		"Outputs": object{"Name": object{"Value": object{"Ref": "Logs"}}},
	}
}

func innerTemplate() object { return resources(object{"Data": bucket("data")}) }

// app returns the stack App with its nested stack.
func (w *world) app() request.Stack {
	s := w.stack("App", outerTemplate())
	s.Nested = map[string]request.Nested{"Inner": {TemplateKey: w.stack("Inner", innerTemplate()).TemplateKey}}
	return s
}

func (w *world) submit(command runlog.Command, options request.Options, stacks ...request.Stack) runlog.Header {
	w.Helper()
	w.runs++
	w.clock.Advance(time.Second)
	h, err := w.engine.Submit(w.Context(), request.Request{
		Version: request.Version, RunID: state.DeploymentRunID(w.clock.Now(), uint32(w.runs)), Command: command,
		Submitted: request.Submitted{Caller: "me@host", Region: region, CreatedAt: w.clock.Now()},
		Options:   options, Stacks: stacks,
	})
	w.must(err)
	return h
}

// input returns the options of a task.
func (w *world) input(in any) request.Options {
	return request.Options{Task: &request.Task{Input: w.encode(in), Templates: true}}
}

// task runs a command such as import to its end.
func (w *world) task(command runlog.Command, in any, stacks ...request.Stack) runlog.Header {
	w.Helper()
	return w.finish(w.submit(command, w.input(in), stacks...))
}

func (w *world) deploy(stacks ...request.Stack) runlog.Header {
	w.Helper()
	return w.finish(w.submit(runlog.CommandDeploy, request.Options{}, stacks...))
}

// deployed deploys stacks as a test's starting point. Each physical ID is the logical ID in lower case.
func (w *world) deployed(stacks ...request.Stack) {
	w.Helper()
	w.cloud.ScriptOf = func(step string) scripted.Script {
		if id, creates := strings.CutPrefix(step, "create "); creates {
			return scripted.Script{ID: strings.ToLower(id)}
		}
		return scripted.Script{}
	}
	w.succeeded(w.deploy(stacks...))
	w.changes = nil
}

// messages returns the diagnostics and failures of a run and of its stacks.
func (w *world) messages(h runlog.Header) string {
	runs, err := w.Log.ListRuns(w.Context(), runlog.Filter{Root: h.RunID})
	w.must(err)
	var all []any
	for _, r := range runs {
		all = append(all, r.Diagnostics, r.Failure)
	}
	return string(w.encode(all))
}

func (w *world) succeeded(h runlog.Header) {
	w.Helper()
	if h.Result != runlog.ResultSucceeded {
		w.Fatalf("the %s has the result %q, want success: %s", h.Command, h.Result, w.messages(h))
	}
}

func (w *world) refused(h runlog.Header, reason string) {
	w.Helper()
	if got := w.messages(h); h.Result != runlog.ResultFailed || !strings.Contains(got, reason) {
		w.Fatalf("the %s has the result %q with %s, want a failure with %q", h.Command, h.Result, got, reason)
	}
}

// state returns a stack's state, which is empty if the stack has none.
func (w *world) state(stack string) *state.Record {
	w.Helper()
	rec, _, err := w.States(w.clock).Load(w.Context(), stack, region)
	if state.IsNotFound(err) {
		return &state.Record{}
	}
	w.must(err)
	return rec
}

// owned returns the resources in a stack's state, except for nested stacks.
func (w *world) owned(stack string) ids {
	w.Helper()
	all := ids{}
	for id, r := range w.state(stack).Resources {
		if r.ResourceType != resourcetype.Stack {
			all[id] = r.PhysicalID
		}
	}
	return all
}

func (w *world) owns(stack string, want ids) {
	w.Helper()
	if got := w.owned(stack); !maps.Equal(got, want) {
		w.Errorf("the state of %s has %v, want %v", stack, got, want)
	}
}

// changed checks all steps that the engine has sent to the cloud.
func (w *world) changed(want ...string) {
	w.Helper()
	if !slices.Equal(w.changes, want) {
		w.Errorf("the cloud got the steps %q, want %q", w.changes, want)
	}
}

// matches checks that a deploy succeeds, and that no resource has been changed.
func (w *world) matches(stacks ...request.Stack) {
	w.Helper()
	w.succeeded(w.deploy(stacks...))
	w.changed()
}

// importsUnlocked checks that no run holds the lock for imports.
func (w *world) importsUnlocked() {
	w.Helper()
	if held, err := w.States(w.clock).ReadLock(w.Context(), layout.OwnersStack, layout.OwnersRegion); !state.IsNotFound(err) {
		w.Errorf("the lock for imports is %+v, %v, want it to be free", held, err)
	}
}
