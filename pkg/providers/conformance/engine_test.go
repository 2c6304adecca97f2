package conformance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/internal/testsupport/testworld/machines"
	"github.com/slipway-cdk/slipway/pkg/engine/commands"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	runs "github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	machinePrefix   = "arn:aws:states:us-east-1:123456789012:stateMachine:"
	executionPrefix = "arn:aws:states:us-east-1:123456789012:execution:run:"

	// taskTimeout is the TimeoutSeconds of the state machines' Lambda tasks.
	taskTimeout = 890 * time.Second

	// rejectedType is a type that no case has. Its create always fails, which makes a deploy roll back.
	rejectedType = "AWS::CodeDeploy::Application"
)

// engine deploys one stack with Slipway's engine and state machines, which keep their data in memory. The stack has the resource of a case.
type engine struct {
	*runs.Engine
	ctx      context.Context
	stack    addrs.StackRef
	executor *asl.Executor
}

func newEngine(t *testing.T, l *life) *engine {
	t.Helper()
	clk := labClock{l.lab}
	objects := new(memory.Objects)
	e := &engine{ctx: t.Context(), stack: addrs.StackRef{Account: l.account, Region: l.region, Name: "Conf" + l.seed}}
	e.Engine = &runs.Engine{
		Commands: commands.All{},
		Objects:  objects, Log: new(memory.RunLog), States: &state.Store{Objects: objects, Clock: clk}, Clock: clk, Holder: "conformance",
		Providers: &provider.Registry{Direct: map[string]provider.Provider{l.c.Type: observed{l.provider(), l}, rejectedType: rejecting{}}},
		Facts:     noFacts{}, Executions: e,
	}

	arns := machines.ARNs{Run: machinePrefix + "run", Settle: machinePrefix + "settle"}
	e.executor = machines.New(t, arns, machines.Handlers{Engine: e.Engine}, clk)
	e.executor.Holder = e.Holder
	return e
}

// Running implements run.Executions.
func (e *engine) Running(ctx context.Context, name string) (bool, error) {
	return machines.Running(ctx, e.executor, executionPrefix+name)
}

// HolderAlive implements run.Executions.
func (*engine) HolderAlive(context.Context, string) bool { return true }

// deploy deploys a template with these resources, and returns the header of the closed run.
func (e *engine) deploy(resources map[string]any, options request.Options) (runlog.Header, error) {
	key, err := e.KeepTemplate(e.ctx, []byte(text(map[string]any{"Resources": resources})), "template")
	if err != nil {
		return runlog.Header{}, err
	}
	return e.execute(runlog.CommandDeploy, key, options)
}

// execute runs a command to its end. The error says why it has not succeeded.
func (e *engine) execute(command runlog.Command, templateKey string, options request.Options) (runlog.Header, error) {
	now := e.Clock.Now()
	h, err := e.Submit(e.ctx, request.Request{
		Version: request.Version, RunID: runs.NewRunID(now), Command: command,
		Submitted: request.Submitted{Caller: e.Holder, Region: e.stack.Region, CreatedAt: now},
		Options:   options,
		Stacks:    []request.Stack{{StackRef: e.stack, DisplayName: e.stack.Name, StackSubmitted: request.StackSubmitted{TemplateKey: templateKey}}},
	})
	if err != nil {
		return h, err
	}

	if _, err := e.executor.Start(e.ctx, machinePrefix+"run", h.Execution, []byte(text(map[string]any{"runId": h.RunID}))); err != nil {
		return h, err
	}
	if _, err := e.executor.Wait(e.ctx, executionPrefix+h.Execution); err != nil {
		return h, err
	}

	if h, err = e.Log.Header(e.ctx, h.RunID); err != nil {
		return h, err
	}
	if h.Result != runlog.ResultSucceeded {
		return h, fmt.Errorf("the %s ends as %q: %s %s", command, h.Result, text(h.Failure), text(e.failures()))
	}
	return h, nil
}

// failures returns the events of the operations that have failed in the stack's latest run.
func (e *engine) failures() []runlog.Event {
	// Without the events, the caller still reports the failure of the run.
	head, _ := e.Log.Head(e.ctx, e.stack)
	events, _ := e.Log.Events(e.ctx, head, "")

	var failed []runlog.Event
	for _, event := range events {
		if event.Type == runlog.OpFail {
			failed = append(failed, event)
		}
	}
	return failed
}

// drift deploys an unchanged template with --on-drift warn, and returns the resources that have drifted or could not be checked.
func (e *engine) drift(resources map[string]any) ([]tasks.Finding, error) {
	h, err := e.deploy(resources, request.Options{OnDrift: request.WarnOfDrift})
	if err != nil {
		return nil, err
	}
	body, err := runs.DriftReport(e.ctx, e.Engine, h.RunID)
	if err != nil {
		return nil, err
	}

	var report tasks.DriftReport
	if err := json.Unmarshal(body, &report); err != nil {
		return nil, fmt.Errorf("reading the drift report: %w", err)
	}
	if len(report.Stacks) != 1 {
		return nil, fmt.Errorf("the drift report has %d stacks, want 1", len(report.Stacks))
	}
	return report.Stacks[0].Resources, nil
}

// recordedID returns the physical ID that the state has for the case's resource.
func (e *engine) recordedID() (string, error) {
	rec, _, err := e.States.Load(e.ctx, e.stack.Name, e.stack.Region)
	if err != nil {
		return "", err
	}
	entry := rec.Resources["Resource"]
	if entry == nil {
		return "", errors.New("the state lacks the resource")
	}
	return entry.PhysicalID, nil
}

// labClock is the fake clock of a lab. A wait advances it, and gives the emulator time to work.
type labClock struct{ *lab }

func (c labClock) Now() time.Time { return c.clock.Now() }

func (c labClock) Sleep(ctx context.Context, d time.Duration) error {
	if d >= taskTimeout {
		// The executor waits for a task's timeout while the task runs. That wait must not end the task.
		<-ctx.Done()
	} else {
		c.advanceClock(d)
	}
	return ctx.Err()
}

// observed is the provider of a case's type. It adds each resource that it has created to life.all. It rejects a create that
// knows of the old resource, so that the law does not depend on what each provider would do with that.
type observed struct {
	provider.Provider
	life *life
}

func (o observed) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if len(req.Attributes) > 0 || len(req.Previous) > 0 {
		return provider.Progress{}, sdk.Invalid("the create has got the attributes or the properties of the resource that it replaces")
	}

	p, err := o.Provider.Create(ctx, req)
	o.note(req, p)
	return p, err
}

func (o observed) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	p, err := o.Provider.Poll(ctx, req, h)
	o.note(req, p)
	return p, err
}

// note keeps no attributes, because wrong ones could make a later read look at another resource.
func (o observed) note(req provider.Request, p provider.Progress) {
	if p.Done && req.PhysicalID == "" {
		o.life.all = append(o.life.all, createdResource{id: p.PhysicalID, properties: req.Properties})
	}
}

// rejecting is the provider of rejectedType.
type rejecting struct{ provider.Provider }

func (rejecting) Create(context.Context, provider.Request) (provider.Progress, error) {
	return provider.Progress{}, sdk.Invalid("the test rejects this resource")
}

// noFacts implements run.Facts for templates that have only literal values.
type noFacts struct{}

func (noFacts) Zones(context.Context, string, string) ([]string, error) { return nil, nil }

func (noFacts) SSMParameter(_ context.Context, _, _, name string) (string, error) {
	return "", fmt.Errorf("there is no parameter %s", name)
}
