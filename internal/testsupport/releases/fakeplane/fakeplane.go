// Package fakeplane runs Slipway's control plane in this process, on a fakeaws.Cloud. The handlers, the stores and the state machines are
// the real ones. Only the Lambda and Step Functions services are replaced. Package asl interprets the state machines instead.
package fakeplane

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/asset/image"
	"github.com/slipway-cdk/slipway/pkg/controlplane"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/rollouthost"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/shipped"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/isolated"
)

// These constants name the AWS resources of the control plane.
const (
	StateBucket    = "team-state"
	UploadsBucket  = "slipway-uploads"
	Table          = "slipway-runs"
	VaultKey       = "arn:aws:kms:" + fakeaws.Region + ":" + fakeaws.Account + ":key/00000000-0000-4000-8000-000000000000"
	RunMachine     = machinePrefix + "run"
	RolloutMachine = machinePrefix + "rollout"

	machinePrefix = "arn:aws:states:" + fakeaws.Region + ":" + fakeaws.Account + ":stateMachine:slipway-"
)

// Config returns the configuration of AWS clients that send every request to a transport, such as a fakeaws.Cloud.
func Config(transport http.RoundTripper) aws.Config {
	return aws.Config{
		Region: fakeaws.Region, Credentials: credentials.NewStaticCredentialsProvider(fakeaws.Account, "test", ""),
		BaseEndpoint: aws.String("http://aws.invalid"), HTTPClient: &http.Client{Transport: transport},
	}
}

// Plane is a running control plane.
type Plane struct {
	*controlplane.Plane
	cloud    *fakeaws.Cloud
	rollouts rollouthost.Admitter
	executor *asl.Executor
}

// New adds a fake Step Functions service to the cloud, and returns a control plane. The control plane's functions call AWS with cfg, and
// publish container images to the directory imageDir instead of ECR.
func New(cloud *fakeaws.Cloud, cfg aws.Config, imageDir string) (*Plane, error) {
	variables := map[string]string{
		controlplane.StateBucketVariable: StateBucket, controlplane.UploadsBucketVariable: UploadsBucket,
		controlplane.TableNameVariable: Table, controlplane.VaultKeyVariable: VaultKey,
		controlplane.RunStateMachineVariable: RunMachine, controlplane.RolloutStateMachineVariable: RolloutMachine,
		controlplane.AccountConcurrencyVariable: "1000", controlplane.NotificationTopicVariable: fakeaws.NotificationTopic,
	}
	env, err := controlplane.ReadEnvironment(func(name string) string { return variables[name] })
	if err != nil {
		return nil, err
	}
	machines, err := shipped.Machines(shipped.Names{
		Planner: "planner", Provisioner: "provisioner", Publisher: "publisher", Janitor: "janitor", RolloutFunction: "rollout",
		Run: RunMachine, Settle: machinePrefix + "settle", Rollout: RolloutMachine,
	})
	if err != nil {
		return nil, err
	}
	p := &Plane{Plane: controlplane.New(cfg, env, slog.New(slog.DiscardHandler)), cloud: cloud}
	publisher := p.Engine.Uploads.(*admission.Publisher)
	publisher.Registry = image.Folder{Dir: imageDir}
	p.Engine.AssetPublished = publisher.Published
	p.rollouts = rollouthost.New(p.Plane, cfg, env)
	// Run the rollout's Starlark program in this process, because a child process would stall the test's virtual clock.
	p.rollouts.Engine.Program = isolated.Here
	p.Engine.StartRollout = p.rollouts.Start
	p.executor = &asl.Executor{Machines: machines, Functions: p, Store: asl.NewMemoryStore(), Clock: clock.Real{}, Ended: p.forget}
	cloud.Handle("states", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fakeaws.ServeJSON(w, r, p.stepFunctions) }))
	return p, nil
}

// Resume continues the Step Functions executions that were running when the fake AWS was saved to a file. Each execution repeats its last
// step, as it would after a failed invocation. A real control plane does the same if its functions are upgraded while runs are in progress.
func (p *Plane) Resume(ctx context.Context) error {
	var running map[string]fakeaws.Execution
	p.cloud.With(func(c *fakeaws.Contents) { running = maps.Clone(c.Executions) })
	for name, x := range running {
		if _, err := p.executor.Start(ctx, x.Machine, name, x.Input); err != nil && !asl.IsExecutionAlreadyExists(err) {
			return fmt.Errorf("resuming execution %s: %w", name, err)
		}
	}
	return nil
}

// Close stops all executions.
func (p *Plane) Close() error { return p.executor.Close() }

// Invoke implements asl.Functions.
func (p *Plane) Invoke(ctx context.Context, function string, payload []byte) ([]byte, error) {
	p.remember(payload)
	handle := map[string]func(context.Context, []byte) ([]byte, error){
		"planner": p.Planner, "provisioner": p.Provisioner, "publisher": p.Publisher, "janitor": p.Janitor,
		"rollout": func(ctx context.Context, payload []byte) ([]byte, error) {
			return durable.Handle(ctx, payload, p.rollouts.Do)
		},
	}[function]
	out, err := handle(ctx, payload)
	if failed, ok := errors.AsType[*run.HandlerError](err); ok {
		return nil, &asl.FunctionError{Type: failed.Name, Message: failed.Error()}
	}
	return out, err
}

// remember records the current step of a Step Functions execution in the fake AWS, so that Resume can restart the execution there. It does
// nothing if the state machine can't be restarted from that step.
func (p *Plane) remember(payload []byte) {
	var step struct {
		Action, Execution, RunID, Rollout, Command string
		Upload                                     json.RawMessage
		Decision, Turn                             int
	}
	if json.Unmarshal(payload, &step) != nil || step.Execution == "" {
		return
	}
	x := fakeaws.Execution{Machine: RunMachine}
	switch step.Action {
	case "admit":
		x.Input = fmt.Appendf(nil, `{"runId":%q,"command":%q,"upload":%s}`, step.RunID, step.Command, step.Upload)
	case "open":
		x.Input = fmt.Appendf(nil, `{"runId":%q}`, step.RunID)
	case "next":
		x.Input = fmt.Appendf(nil, `{"runId":%q,"decision":%d}`, step.RunID, step.Decision)
	case "advance":
		x.Machine, x.Input = RolloutMachine, fmt.Appendf(nil, `{"rollout":%q,"turn":%d}`, step.Rollout, step.Turn)
	default:
		return
	}
	p.cloud.With(func(c *fakeaws.Contents) { c.Executions[step.Execution] = x })
}

func (p *Plane) forget(x asl.Execution) {
	p.cloud.With(func(c *fakeaws.Contents) { delete(c.Executions, x.Name) })
}

func (p *Plane) stepFunctions(operation string, in StepFunctionsRequest) (any, *fakeaws.Error) {
	if operation == "DescribeExecution" {
		// Plane.Resume restarts the saved Step Functions executions one at a time. Report each of them as running even before it is
		// restarted. Otherwise an execution that is already running again would conclude that the others have died.
		var saved bool
		p.cloud.With(func(c *fakeaws.Contents) {
			_, saved = c.Executions[in.ExecutionArn[strings.LastIndexByte(in.ExecutionArn, ':')+1:]]
		})
		if saved {
			return map[string]any{"status": asl.StatusRunning}, nil
		}
	}
	return StepFunctions(p.executor, operation, in)
}

// StepFunctionsRequest has the request fields of all operations that StepFunctions serves.
type StepFunctionsRequest struct{ StateMachineArn, Name, Input, ExecutionArn, TaskToken, Output string }

// StepFunctions handles a Step Functions API request by passing it to the executor.
func StepFunctions(executor *asl.Executor, operation string, in StepFunctionsRequest) (any, *fakeaws.Error) {
	ctx := context.Background()
	switch operation {
	case "StartExecution":
		x, err := executor.Start(ctx, in.StateMachineArn, in.Name, []byte(in.Input))
		if asl.IsExecutionAlreadyExists(err) {
			return nil, &fakeaws.Error{Code: "ExecutionAlreadyExists"}
		}
		if err != nil {
			return nil, &fakeaws.Error{Code: "ValidationException", Message: err.Error()}
		}
		return map[string]string{"executionArn": x.ARN}, nil
	case "DescribeExecution":
		x, err := executor.Describe(ctx, in.ExecutionArn)
		if err != nil {
			return nil, &fakeaws.Error{Code: "ExecutionDoesNotExist"}
		}
		return map[string]any{"status": x.Status}, nil
	case "SendTaskSuccess":
		if executor.SendTaskSuccess(in.TaskToken, []byte(in.Output)) != nil {
			return nil, &fakeaws.Error{Code: "TaskTimedOut"}
		}
		return struct{}{}, nil
	}
	return nil, fakeaws.NotImplemented(operation)
}
