//go:build emulators

package oracle

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/internal/emulators"
	"github.com/slipway-cdk/slipway/internal/testsupport/testworld/machines"
	"github.com/slipway-cdk/slipway/pkg/engine/commands"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/services"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/localdb"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	objects "github.com/slipway-cdk/slipway/pkg/store/objectstore/sqlitestore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	logs "github.com/slipway-cdk/slipway/pkg/store/runlog/sqlitelog"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

const (
	account = "123456789012"
	region  = "us-east-1"
	// speed is the factor by which the engine's waits are shortened, because the emulator is fast.
	speed = 50

	runMachine      = "arn:aws:states:us-east-1:" + account + ":stateMachine:slipway-run"
	recoveryMachine = "arn:aws:states:us-east-1:" + account + ":stateMachine:slipway-settle"
	executionName   = "arn:aws:states:us-east-1:" + account + ":execution:slipway-run:"
)

// engine runs Slipway's engine, state machines and stores in this process. Its SDK providers call the emulator.
type engine struct {
	*run.Engine
	account   string
	executor  *asl.Executor
	providers map[string]provider.Provider
}

// onlyDirect returns a registry that has only the SDK providers. It rejects a resource that would need Cloud Control or any other provider.
func onlyDirect(own map[string]provider.Provider) *provider.Registry {
	return &provider.Registry{Direct: own, Unhandled: services.Unhandled(), Provisionable: func(string) bool { return false }}
}

func clients(t *testing.T) aws.Config {
	t.Helper()
	cfg := emulators.Config(t)
	cfg.Credentials = credentials.NewStaticCredentialsProvider(account, "testing", "") // MiniStack uses the access key as the account ID.
	return cfg
}

func newEngine(t *testing.T) *engine {
	t.Helper()
	cfg := clients(t)
	clk := clock.Scaled{Speed: speed}
	return engineIn(t, account, clk, services.Providers(sdk.Env{Clock: clk, Config: func(string, string) aws.Config { return cfg }}))
}

func engineIn(t *testing.T, account string, clk clock.Clock, providers map[string]provider.Provider) *engine {
	t.Helper()
	db, err := localdb.Open(filepath.Join(t.TempDir(), "slipway.db"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	store, err := objects.New(db, clock.Real{})
	if err != nil {
		t.Fatal(err)
	}
	log, err := logs.New(db)
	if err != nil {
		t.Fatal(err)
	}
	e := &engine{account: account, providers: providers}
	e.Engine = &run.Engine{
		Commands: commands.All{},
		Objects:  store, Log: log, Clock: clk, Outside: clock.Real{}, Holder: "oracle", States: &state.Store{Objects: store, Clock: clk},
		Providers: onlyDirect(e.providers), Facts: zones{}, Executions: e,
	}
	e.executor = machines.New(t, machines.ARNs{Run: runMachine, Settle: recoveryMachine}, machines.Handlers{Engine: e.Engine}, clk)
	e.executor.Holder = "oracle"
	return e
}

// Running implements run.Executions.
func (e *engine) Running(ctx context.Context, name string) (bool, error) {
	return machines.Running(ctx, e.executor, executionName+name)
}

// HolderAlive implements run.Executions.
func (e *engine) HolderAlive(context.Context, string) bool { return true }

// zones supplies the emulator's Availability Zones to the deploy.
type zones struct{}

func (zones) Zones(context.Context, string, string) ([]string, error) {
	return []string{region + "a", region + "b", region + "c"}, nil
}

func (zones) SSMParameter(context.Context, string, string, string) (string, error) {
	return "", errors.New("no template has such a parameter")
}

// stackState holds what Slipway has recorded about a deployed stack.
type stackState struct {
	resources map[string]*state.Resource
	outputs   map[string]string
	template  string
}

// deploy runs a deploy to completion and returns the state.
func (e *engine) deploy(t *testing.T, stack string, template map[string]any) (stackState, error) {
	t.Helper()
	key := layout.Template.Key(fmt.Sprint(time.Now().UnixNano()))
	if _, err := e.Objects.Put(t.Context(), key, []byte(text(template)), objectstore.Condition{IfNoneMatch: true}); err != nil {
		return stackState{}, err
	}
	if err := e.runCommand(t, runlog.CommandDeploy, stack, key); err != nil {
		return stackState{}, err
	}
	s, _, err := e.States.Load(t.Context(), stack, region)
	if err != nil {
		return stackState{}, err
	}
	out := stackState{resources: map[string]*state.Resource{}, outputs: map[string]string{}, template: text(template)}
	for id, r := range s.Resources {
		out.resources[id] = r
	}
	for name, v := range s.Outputs {
		out.outputs[name] = sdk.Text(v)
	}
	return out, nil
}

func (e *engine) destroy(t *testing.T, stack string) error {
	t.Helper()
	return e.runCommand(t, runlog.CommandDestroy, stack, "")
}

func (e *engine) runCommand(t *testing.T, command runlog.Command, stack, templateKey string) error {
	t.Helper()
	ctx := t.Context()
	now := time.Now().UTC()
	ref := addrs.StackRef{Account: e.account, Region: region, Name: stack}
	h, err := e.Submit(ctx, request.Request{
		Version: request.Version, RunID: run.NewRunID(now), Command: command,
		Submitted: request.Submitted{Caller: "oracle", Region: region, CreatedAt: now},
		Options:   request.Options{ForceStatefulRecreation: true}, // The test's resources hold no data, so replacing them is safe.
		Stacks:    []request.Stack{{StackRef: ref, DisplayName: stack, StackSubmitted: request.StackSubmitted{TemplateKey: templateKey}}},
	})
	if err != nil {
		return err
	}
	if _, err := e.executor.Start(ctx, runMachine, h.Execution, []byte(`{"runId":"`+h.RunID+`"}`)); err != nil {
		return err
	}
	if _, err := e.executor.Wait(ctx, executionName+h.Execution); err != nil {
		return err
	}
	if h, err = e.Log.Header(ctx, h.RunID); err != nil {
		return err
	}
	if h.Status == runlog.StatusClosed && h.Result == runlog.ResultSucceeded {
		return nil
	}
	var said []string
	if head, err := e.Log.Head(ctx, ref); err == nil && head != "" {
		events, err := e.Log.Events(ctx, head, "")
		if err != nil {
			return err
		}
		for _, event := range events {
			if event.Type == runlog.OpFail || event.Type == runlog.OpRetry {
				said = append(said, fmt.Sprintf("%+v", event))
			}
		}
	}
	return fmt.Errorf("the run ended as %s, %s: %+v %s", h.Status, h.Result, h.Failure, strings.Join(said, "; "))
}

// readStack reads the resources in the engine's state from their services.
func (e *engine) readStack(t *testing.T, r stackState) (Stack, error) {
	t.Helper()
	s := Stack{Resources: map[string]Resource{}, Outputs: r.outputs, Order: ordered(r), Given: r.template}
	for id, have := range r.resources {
		live, err := e.read(t, have.ResourceType, have.PhysicalID, have.Properties)
		if err != nil {
			return s, fmt.Errorf("%s: %w", id, err)
		}
		ref, ok := intrinsic.Ref(&intrinsic.Scope{Schema: schema.Lookup}, intrinsic.Resource{
			Type: have.ResourceType, PhysicalID: have.PhysicalID, Properties: have.Properties, Attributes: have.Attributes,
		})
		if !ok {
			return s, fmt.Errorf("%s has no Ref", id)
		}
		live.Ref = sdk.Text(ref)
		s.Resources[id] = live
	}
	return s, nil
}

// read reads a resource with its SDK provider.
func (e *engine) read(t *testing.T, typeName, id string, properties map[string]any) (Resource, error) {
	t.Helper()
	p := e.providers[typeName]
	if p == nil {
		return Resource{}, fmt.Errorf("%s has no direct provider", typeName)
	}
	// A provider treats a read request without properties as a drift check. To avoid that, pass the resource's generated name as its only
	// property.
	if rule, ok := provider.NameRuleOf(typeName); ok && len(properties) == 0 {
		properties = map[string]any{rule.Property: last(id)}
	}
	req := provider.Request{
		Account: e.account, Region: region, Stack: "oracle", LogicalID: "Read", Type: typeName, PhysicalID: id, Properties: properties, Previous: properties,
	}
	snap, err := p.Read(t.Context(), req)
	for range 3 {
		if !provider.IsUnavailable(err) {
			break
		}
		snap, err = p.Read(t.Context(), req) // Retry, because the emulator dropped the connection.
	}
	if err != nil {
		return Resource{}, err
	}
	maps.DeleteFunc(snap.Properties, func(_ string, v any) bool { return v == nil })
	maps.DeleteFunc(snap.Attributes, func(_ string, v any) bool { return v == nil })
	return Resource{Type: typeName, ID: id, Properties: snap.Properties, Attributes: snap.Attributes}, nil
}

// leftovers returns, sorted, the resources of the deleted stack s that still exist. Slipway or CloudFormation may have deployed s. To read
// a resource, leftovers needs its properties. It takes them from r, the state of the stack that Slipway deployed (ours), and replaces the
// generated names in them with those of s.
func (e *engine) leftovers(t *testing.T, s, ours Stack, r stackState) []string {
	t.Helper()
	var out []string
	own := s.atoms()
	plain := ours.atoms()
	for id, have := range s.Resources {
		var properties map[string]any
		if known := r.resources[id]; known != nil {
			properties, _ = own.Own(plain.Plain(known.Properties)).(map[string]any)
		}
		_, err := e.read(t, have.Type, have.ID, properties)
		// API Gateway's regional logging role setting remains after a delete, as it does on AWS.
		if have.Type != "AWS::ApiGateway::Account" && !provider.IsNotFound(err) {
			out = append(out, fmt.Sprintf("%s (%s)", id, have.Type))
		}
	}
	slices.Sort(out)
	return out
}

func (e *engine) expectNone(t *testing.T, s Stack, r stackState) error {
	t.Helper()
	if left := e.leftovers(t, s, s, r); len(left) > 0 {
		return fmt.Errorf("these are left: %s", strings.Join(left, ", "))
	}
	return nil
}
