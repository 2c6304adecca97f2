//go:build emulators

package controlplane

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-lambda-go/lambda/messages"
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/internal/emulators"
	"github.com/slipway-cdk/slipway/internal/testsupport/testworld/machines"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	cc "github.com/slipway-cdk/slipway/pkg/providers/cloudcontrol"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/dynamo"
)

// planeFixture is a control plane that uses an emulator's S3 and DynamoDB. The real state machines run in this process and invoke the control
// plane's functions. Resources are deployed to the sandbox, because no emulator implements Cloud Control accurately.
type planeFixture struct {
	plane    *Plane
	sandbox  *sandbox.Sandbox
	executor *asl.Executor
	client   *dynamodb.Client
}

const (
	fixtureRegion = "us-east-1"
	runMachine    = "arn:aws:states:us-east-1:" + sandbox.DefaultAccount + ":stateMachine:slipway-run"
	runName       = "arn:aws:states:us-east-1:" + sandbox.DefaultAccount + ":execution:slipway-run:"
)

// fixtureConfig returns the configuration of clients in the control plane's account, which must own the state bucket. MiniStack uses the
// access key as the account ID.
func fixtureConfig(t *testing.T) aws.Config {
	t.Helper()
	cfg := emulators.Config(t)
	cfg.Credentials = credentials.NewStaticCredentialsProvider(sandbox.DefaultAccount, "testing", "")
	return cfg
}

func newPlaneFixture(t *testing.T) *planeFixture {
	t.Helper()
	ctx := t.Context()
	cfg := fixtureConfig(t)
	name := fmt.Sprintf("slipway-plane-%d", time.Now().UnixNano())
	if _, err := s3store.NewClient(cfg, "").CreateBucket(ctx, &sdk.CreateBucketInput{Bucket: &name}); err != nil {
		t.Fatal(err)
	}
	client := dynamodb.NewFromConfig(cfg)
	if _, err := client.CreateTable(ctx, dynamo.Table(name)); err != nil {
		t.Fatal(err)
	}
	if err := dynamodb.NewTableExistsWaiter(client).Wait(ctx, &dynamodb.DescribeTableInput{TableName: &name}, time.Minute); err != nil {
		t.Fatal(err)
	}
	env := environment(t, map[string]string{StateBucketVariable: name, TableNameVariable: name, RunStateMachineVariable: runMachine})
	tr := &planeFixture{plane: New(cfg, env, nil), client: client}
	var err error
	if tr.sandbox, err = sandbox.Open(ctx, t.TempDir(), sandbox.Options{}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = tr.sandbox.Close() })
	endpoint, err := tr.sandbox.Serve()
	if err != nil {
		t.Fatal(err)
	}
	clk := clock.Scaled{}
	tr.plane.Engine.Clock = clk
	registry := tr.plane.Engine.Providers.(*provider.Registry)
	// Disable the providers that call service APIs directly. Every resource then goes through Cloud Control, which is simulated.
	registry.Direct = nil
	registry.CloudControl = provider.Named{Provider: &cc.Provider{Clock: clk, Client: func(account, region string) cc.API {
		return cloudcontrol.New(cloudcontrol.Options{
			Region: region, BaseEndpoint: aws.String(endpoint), Credentials: credentials.NewStaticCredentialsProvider(account, "sandbox", ""),
		})
	}}}
	settleMachine := "arn:aws:states:us-east-1:" + sandbox.DefaultAccount + ":stateMachine:slipway-settle"
	tr.executor = machines.New(t, machines.ARNs{Run: runMachine, Settle: settleMachine}, tr, clk)
	tr.executor.Holder = "test"
	tr.plane.Engine.Executions = tr
	return tr
}

// Running implements run.Executions.
func (tr *planeFixture) Running(ctx context.Context, name string) (bool, error) {
	return machines.Running(ctx, tr.executor, runName+name)
}

// HolderAlive implements run.Executions.
func (tr *planeFixture) HolderAlive(context.Context, string) bool { return true }

// Invoke implements asl.Functions. It calls each handler through the same wrapper that is used in Lambda.
func (tr *planeFixture) Invoke(ctx context.Context, name string, payload []byte) ([]byte, error) {
	handlers := map[string]Handler{
		"planner": (*Plane).Planner, "provisioner": (*Plane).Provisioner, "publisher": (*Plane).Publisher, "janitor": (*Plane).Janitor,
	}
	f := &Function{Handle: handlers[name], Open: func(context.Context) (*Plane, error) { return tr.plane, nil }}
	out, err := f.Invoke(ctx, payload)
	if failure, ok := lambdaFailure(err); ok {
		return nil, &asl.FunctionError{Type: failure.Type, Message: failure.Message}
	}
	return out, err
}

// run executes a command on one stack, waits for it to finish, and returns the status record (header) of that stack's run.
func (tr *planeFixture) run(t *testing.T, command runlog.Command, template string) runlog.Header {
	t.Helper()
	ctx := t.Context()
	e := tr.plane.Engine
	now := time.Now().UTC()
	stack := request.Stack{
		StackRef: addrs.StackRef{Account: sandbox.DefaultAccount, Region: fixtureRegion, Name: "App"}, DisplayName: "App",
	}
	if template != "" {
		stack.TemplateKey = layout.Template.Key(fmt.Sprint(now.UnixNano()))
		if _, err := e.Objects.Put(ctx, stack.TemplateKey, []byte(template), objectstore.Condition{IfNoneMatch: true}); err != nil {
			t.Fatal(err)
		}
	}
	h, err := e.Submit(ctx, request.Request{
		Version: request.Version, RunID: run.NewRunID(now), Command: command,
		Submitted: request.Submitted{Caller: "me@host", Region: fixtureRegion, CreatedAt: now},
		Stacks:    []request.Stack{stack},
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := tr.executor.Start(ctx, runMachine, h.Execution, []byte(`{"runId":"`+h.RunID+`"}`)); err != nil {
		t.Fatal(err)
	}
	if _, err := tr.executor.Wait(ctx, runName+h.Execution); err != nil {
		t.Fatal(err)
	}
	runs, err := e.Log.ListRuns(ctx, runlog.Filter{Root: h.RunID, Stack: stack.StackRef})
	if err != nil || len(runs) != 1 {
		t.Fatalf("the runs of the stack are %+v, %v", runs, err)
	}
	return runs[0]
}

const twoQueues = `{"Resources":{
	"Dead":{"Type":"AWS::SQS::Queue","Properties":{"MessageRetentionPeriod":1209600}},
	"Jobs":{"Type":"AWS::SQS::Queue","Properties":{"VisibilityTimeout":%d,
		"RedrivePolicy":{"deadLetterTargetArn":{"Fn::GetAtt":["Dead","Arn"]},"maxReceiveCount":3}}}},
	"Outputs":{"Url":{"Value":{"Ref":"Jobs"}}}}`

func TestAStackIsDeployedChangedAndDestroyedByTheFunctions(t *testing.T) {
	tr := newPlaneFixture(t)
	ctx := t.Context()
	deployed := tr.run(t, runlog.CommandDeploy, fmt.Sprintf(twoQueues, 30))
	if deployed.Status != runlog.StatusClosed || deployed.Result != runlog.ResultSucceeded || deployed.Counts.Created != 2 {
		t.Fatalf("the deploy ended as %+v", deployed)
	}
	rec, _, err := tr.plane.Engine.States.Load(ctx, "App", fixtureRegion)
	if err != nil || len(rec.Resources) != 2 {
		t.Fatalf("the record is %+v, %v", rec, err)
	}
	// In DynamoDB, the items for the run's events and operations must have a TTL. The item with the run's status ("header") must not.
	events, err := tr.plane.Engine.Log.Events(ctx, deployed.RunID, "")
	if err != nil || len(events) == 0 || events[len(events)-1].Type != runlog.RunFinished {
		t.Fatalf("the events are %v, %v", events, err)
	}
	for sk, want := range map[string]bool{"header": false, "op#Jobs": true, "event#" + events[0].ID: true} {
		if got := tr.expires(t, deployed.RunID, sk); got != want {
			t.Errorf("%s expires: %t", sk, got)
		}
	}
	again := tr.run(t, runlog.CommandDeploy, fmt.Sprintf(twoQueues, 30))
	if again.Result != runlog.ResultSucceeded || again.Counts.Created+again.Counts.Updated != 0 {
		t.Errorf("a deploy of the same ended as %+v", again)
	}
	changed := tr.run(t, runlog.CommandDeploy, fmt.Sprintf(twoQueues, 60))
	if changed.Result != runlog.ResultSucceeded || changed.Counts.Updated != 1 {
		t.Errorf("a change ended as %+v", changed)
	}
	destroyed := tr.run(t, runlog.CommandDestroy, "")
	if destroyed.Result != runlog.ResultSucceeded || destroyed.Counts.Deleted != 2 {
		t.Errorf("the destroy ended as %+v", destroyed)
	}
	if left, err := tr.sandbox.List(ctx, sandbox.Filter{}); err != nil || len(left) != 0 {
		t.Errorf("these live on: %v, %v", left, err)
	}
	if _, err := tr.plane.Engine.States.ReadLock(ctx, "App", fixtureRegion); !errors.Is(err, state.ErrNotFound) {
		t.Errorf("the lock: %v", err)
	}
	runs, err := tr.plane.Engine.Log.ListRuns(ctx, runlog.Filter{Stack: deployed.Stack})
	if err != nil || len(runs) != 4 || runs[0].RunID != destroyed.RunID {
		t.Errorf("the runs of the stack are %+v, %v", runs, err)
	}
}

func (tr *planeFixture) expires(t *testing.T, runID, sk string) bool {
	t.Helper()
	partition := "run#"
	if strings.HasPrefix(sk, "op#") {
		partition = "ops#"
	}
	out, err := tr.client.GetItem(t.Context(), &dynamodb.GetItemInput{TableName: &tr.plane.log.Table, Key: dynamoKey(partition+runID, sk)})
	if err != nil || len(out.Item) == 0 {
		t.Fatalf("there is no item %s: %v", sk, err)
	}
	_, ok := out.Item[dynamo.ExpiryAttribute]
	return ok
}

func dynamoKey(pk, sk string) map[string]types.AttributeValue {
	return map[string]types.AttributeValue{"pk": &types.AttributeValueMemberS{Value: pk}, "sk": &types.AttributeValueMemberS{Value: sk}}
}

func lambdaFailure(err error) (messages.InvokeResponse_Error, bool) {
	failure, ok := err.(messages.InvokeResponse_Error) //nolint:errorlint // the Lambda runtime also uses a type assertion, and would not recognize a wrapped error
	return failure, ok
}
