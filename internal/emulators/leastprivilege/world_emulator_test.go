//go:build emulators

package leastprivilege

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-lambda-go/lambda/messages"
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	ddbtypes "github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/kms"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	s3types "github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/aws-sdk-go-v2/service/sfn"
	sfntypes "github.com/aws/aws-sdk-go-v2/service/sfn/types"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	ssmtypes "github.com/aws/aws-sdk-go-v2/service/ssm/types"

	"github.com/slipway-cdk/slipway/internal/emulators"
	"github.com/slipway-cdk/slipway/internal/testsupport/calls"
	"github.com/slipway-cdk/slipway/internal/testsupport/testworld/machines"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/controlplane"
	"github.com/slipway-cdk/slipway/pkg/controlplane/rollouthost"
	"github.com/slipway-cdk/slipway/pkg/controlplane/trigger"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/remote"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/dynamo"
)

// These names appear in the recorded calls (calls.jsonl). The tests in package infra substitute the same names into the control plane's
// template, so that the ARNs in its policies match the recorded calls.
const (
	// No other test suite uses this account. Bucket names are global, so buckets that are named after a shared account would collide.
	account     = "210987654321"
	region      = "us-east-1"
	stateBucket = "state-bucket"
	uploads     = "uploads-bucket"
	table       = "run-log"
	assets      = "cdk-hnb659fds-assets-" + account + "-" + region
	runMachine  = "arn:aws:states:" + region + ":" + account + ":stateMachine:slipway-run"
	executions  = "arn:aws:states:" + region + ":" + account + ":execution:slipway-run:"
	userID      = "AROACALLER:ann"
	role        = "arn:aws:iam::" + account + ":role/slipway-execution-web"
	responses   = "arn:aws:iam::" + account + ":role/slipway-ResponsesRole"
)

// eventualOptions configures an eventually consistent account.
var eventualOptions = sandbox.Options{Eventual: true, Seed: 1}

// world is a control plane on an emulator. Each of its functions has its own access key. The state machines run in this process, and Cloud
// Control creates its resources in the sandbox.
type world struct {
	*testing.T
	recorder *calls.Recorder
	router   *router
	planes   map[string]*controlplane.Plane
	executor *asl.Executor
	env      controlplane.Environment
	rollouts rollouthost.Admitter
	trigger  *trigger.Trigger
	vaultKey string
	bucket   *sdk.Client // uses the administrator's credentials, whose calls are not recorded

	mu          sync.Mutex
	invocations map[string]int // the number of invocations of each Lambda function
}

// router sends Cloud Control calls to the sandbox, Lambda calls to the custom resource handler, and all other calls to the emulator. The
// sandbox and the emulator treat an access key as an account ID, so the router replaces each key with the account. Otherwise S3 would deny
// the requests that name the bucket's expected owner.
type router struct {
	next    http.RoundTripper
	sandbox *url.URL
	handler http.RoundTripper
	// rollouts serves the invocations of the rollout function.
	rollouts http.RoundTripper
	// beforeAlarms runs before each DescribeAlarms request is sent.
	beforeAlarms func(context.Context) error
	// dropCreates makes the router drop the calls that create a resource.
	dropCreates atomic.Bool
}

func (r *router) RoundTrip(req *http.Request) (*http.Response, error) {
	s, ok := calls.SignatureOf(req)
	if ok && s.Service == "lambda" && strings.Contains(req.URL.Path, rolloutFunction) {
		return r.rollouts.RoundTrip(req)
	}
	if ok && s.Service == "lambda" {
		if r.dropCreates.Load() && req.Method == http.MethodPost {
			return nil, errors.New("the call was lost")
		}
		return r.handler.RoundTrip(req)
	}
	if ok && s.Service == "sts" {
		body, err := io.ReadAll(req.Body)
		if err != nil {
			return nil, err
		}
		if form, err := url.ParseQuery(string(body)); err == nil && form.Get("RoleArn") == responses {
			return httpResponse(req, http.StatusOK, sessionOf(keyOf("responses"))), nil
		}
		req = req.Clone(req.Context())
		req.Body = io.NopCloser(bytes.NewReader(body))
	}
	if ok && s.Service == "ssm" {
		body, err := io.ReadAll(req.Body)
		if err != nil {
			return nil, err
		}
		if bytes.Contains(body, []byte(`"/aws/service/`)) {
			// The request reads one of AWS's public SSM parameters. Those can't be created in an emulator, so return a fixed value.
			return httpResponse(req, http.StatusOK, `{"Parameter":{"Type":"String","Value":"image-1"}}`), nil
		}
		req = req.Clone(req.Context())
		req.Body = io.NopCloser(bytes.NewReader(body))
	}
	if strings.HasSuffix(req.Header.Get("X-Amz-Target"), ".DescribeAlarms") {
		if err := r.beforeAlarms(req.Context()); err != nil {
			return nil, err
		}
	}
	if !ok {
		return r.next.RoundTrip(req)
	}

	req = byHeader(req).Clone(req.Context())
	req.Header.Set("Authorization", strings.Replace(req.Header.Get("Authorization"), "Credential="+s.AccessKey+"/", "Credential="+account+"/", 1))
	req.Header.Del("X-Amz-Security-Token")
	if s.Service == "cloudcontrolapi" {
		if r.dropCreates.Load() && strings.HasSuffix(req.Header.Get("X-Amz-Target"), ".CreateResource") {
			return nil, errors.New("the call was lost")
		}
		req.URL.Scheme, req.URL.Host, req.Host = r.sandbox.Scheme, r.sandbox.Host, r.sandbox.Host
	}
	return r.next.RoundTrip(req)
}

// adminConfig returns the configuration of the account's administrator, whose calls are not recorded.
func adminConfig(t *testing.T) aws.Config {
	t.Helper()
	cfg := emulators.Config(t)
	cfg.Region, cfg.Credentials = region, credentials.NewStaticCredentialsProvider(account, "secret", "")
	return cfg
}

// keyOf is the access key of a principal.
func keyOf(principal string) string { return "AKID" + strings.ToUpper(principal) }

func (w *world) config(principal string) aws.Config {
	cfg := emulators.Config(w.T)
	cfg.Region, cfg.Credentials = region, credentials.NewStaticCredentialsProvider(keyOf(principal), "secret", "")
	cfg.HTTPClient = &http.Client{Transport: w.recorder}
	return cfg
}

// newWorld creates the resources of the control plane's template and their prerequisites.
func newWorld(t *testing.T) *world {
	t.Helper()
	ctx := t.Context()
	w := &world{T: t, planes: map[string]*controlplane.Plane{}}
	box, err := sandbox.Open(ctx, t.TempDir(), eventualOptions)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = box.Close() })
	endpoint, err := box.Serve()
	if err != nil {
		t.Fatal(err)
	}
	at, err := url.Parse(endpoint)
	if err != nil {
		t.Fatal(err)
	}
	admin := adminConfig(t)
	w.router = &router{next: admin.HTTPClient.(*http.Client).Transport, sandbox: at}
	w.router.beforeAlarms = flapAlarm(admin)
	w.router.handler = handler{w}
	w.router.rollouts = rolloutInvoker{w}
	w.recorder = &calls.Recorder{Next: w.router, Principals: map[string]string{}, Place: calls.Place{Account: account}}
	for _, p := range []string{"planner", "provisioner", "publisher", "janitor", "trigger", "rollout", "caller", "responses"} {
		w.recorder.Principals[keyOf(p)] = p
	}
	w.setUp(admin)
	w.rules("")
	w.connect(clock.Scaled{Speed: eventualOptions.WaitSpeed()})
	return w
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// setUp creates the stores and parameters. They may already exist in the emulator, left by another test suite.
func (w *world) setUp(admin aws.Config) {
	w.Helper()
	ctx := w.Context()
	w.bucket = s3store.NewClient(admin, "")
	for _, name := range []string{stateBucket, uploads, assets} {
		_, err := w.bucket.CreateBucket(ctx, &sdk.CreateBucketInput{Bucket: aws.String(name)})
		var ours *s3types.BucketAlreadyOwnedByYou
		if err != nil && !errors.As(err, &ours) {
			w.Fatal(err)
		}
	}
	for _, name := range []string{stateBucket, uploads} {
		_, err := w.bucket.PutBucketVersioning(ctx, &sdk.PutBucketVersioningInput{Bucket: &name, VersioningConfiguration: &s3types.VersioningConfiguration{Status: s3types.BucketVersioningStatusEnabled}})
		w.must(err)
	}
	db := dynamodb.NewFromConfig(admin)
	_, err := db.CreateTable(ctx, dynamo.Table(table))
	var there *ddbtypes.ResourceInUseException
	if err != nil && !errors.As(err, &there) {
		w.Fatal(err)
	}
	w.must(dynamodb.NewTableExistsWaiter(db).Wait(ctx, &dynamodb.DescribeTableInput{TableName: aws.String(table)}, time.Minute))
	key, err := kms.NewFromConfig(admin).CreateKey(ctx, &kms.CreateKeyInput{})
	w.must(err)
	w.vaultKey = aws.ToString(key.KeyMetadata.Arn)
	_, err = ssm.NewFromConfig(admin).PutParameter(ctx, &ssm.PutParameterInput{
		Name: aws.String("/cdk-bootstrap/hnb659fds/version"), Value: aws.String("21"), Type: ssmtypes.ParameterTypeString, Overwrite: aws.Bool(true),
	})
	w.must(err)
}

// connect sets up the control plane's Lambda handlers and state machines in this process. Each handler gets its own access key.
func (w *world) connect(clk clock.Clock) {
	w.Helper()
	variables := map[string]string{
		controlplane.StateBucketVariable: stateBucket, controlplane.TableNameVariable: table, controlplane.UploadsBucketVariable: uploads,
		controlplane.RunStateMachineVariable: runMachine, controlplane.VaultKeyVariable: w.vaultKey, controlplane.PlaneNameVariable: "slipway",
		controlplane.EventBusVariable: "default", controlplane.AccountConcurrencyVariable: "1000",
		controlplane.ResponsesRoleVariable: responses, controlplane.RolloutStateMachineVariable: rolloutMachine,
		controlplane.RolloutFunctionVariable: rolloutFunction,
	}
	get := func(name string) string { return variables[name] }
	env, err := controlplane.ReadEnvironment(get)
	w.must(err)
	w.env, w.invocations = env, map[string]int{}
	for _, name := range []string{"planner", "provisioner", "publisher", "janitor"} {
		p := controlplane.New(w.config(name), env, nil)
		p.Engine.Clock = clk
		// Create all resources through Cloud Control, and not through each service's own API. The permissions for those APIs belong to the
		// execution roles, which this test does not cover.
		p.Engine.Providers.(*provider.Registry).Direct = nil
		p.Engine.Executions = mirroredQueries{w: w, stepFunctions: p.Engine.Executions}
		theirs := p.Engine.Wake
		p.Engine.Wake = func(ctx context.Context, token string) error {
			return errors.Join(theirs(ctx, token), w.executor.SendTaskSuccess(token, []byte("{}")))
		}
		w.planes[name] = p
	}
	settleMachine := "arn:aws:states:" + region + ":" + account + ":stateMachine:slipway-settle"
	w.executor = machines.New(w.T, machines.ARNs{Run: runMachine, Settle: settleMachine, Rollout: rolloutMachine}, w, clk)
	w.executor.Holder = "test"
	w.trigger, err = trigger.New(w.config("trigger"), get, slog.New(slog.DiscardHandler))
	w.must(err)
	w.trigger.Executions = mirroredStarter{w: w, client: sfn.NewFromConfig(w.config("trigger"))}
}

// mirroredQueries looks up the status of state machine executions. The executions run in this process, and the results come from there. It
// also sends each request to the emulator's Step Functions, only so that the AWS call is recorded.
type mirroredQueries struct {
	w             *world
	stepFunctions run.Executions
}

func (a mirroredQueries) Running(ctx context.Context, name string) (bool, error) {
	_, _ = a.stepFunctions.Running(ctx, name)
	return machines.Running(ctx, a.w.executor, executions+name)
}

func (a mirroredQueries) HolderAlive(context.Context, string) bool { return false }

// mirroredStarter calls Step Functions so that the call is recorded, and then starts the execution in this process.
type mirroredStarter struct {
	w      *world
	client *sfn.Client
}

func (s mirroredStarter) StartExecution(ctx context.Context, in *sfn.StartExecutionInput, opts ...func(*sfn.Options)) (*sfn.StartExecutionOutput, error) {
	_, _ = s.client.StartExecution(ctx, in, opts...)
	return &sfn.StartExecutionOutput{}, s.w.runExecution(ctx, *in.Name, []byte(*in.Input))
}

// startedByCaller implements remote.Starter.
type startedByCaller struct {
	w      *world
	client *sfn.Client
}

func (s startedByCaller) StartExecution(ctx context.Context, name string, input []byte) error {
	_, _ = s.client.StartExecution(ctx, &sfn.StartExecutionInput{StateMachineArn: aws.String(runMachine), Name: &name, Input: aws.String(string(input))})
	return s.w.runExecution(ctx, name, input)
}

// Running reports that no execution outlives its start.
func (startedByCaller) Running(context.Context, string, []byte) (bool, error) { return false, nil }

// runExecution starts an execution and waits until it has ended.
func (w *world) runExecution(ctx context.Context, name string, input []byte) error {
	_, err := w.executor.Start(ctx, runMachine, name, input)
	var refused *asl.APIError
	if errors.As(err, &refused) && refused.Code == asl.CodeExecutionAlreadyExists {
		return &sfntypes.ExecutionAlreadyExists{}
	}
	if err != nil {
		return err
	}
	_, err = w.executor.Wait(ctx, executions+name)
	return err
}

// Invoke implements asl.Functions. It runs a function as Lambda would.
func (w *world) Invoke(ctx context.Context, name string, payload []byte) ([]byte, error) {
	w.mu.Lock()
	w.invocations[name]++
	w.mu.Unlock()
	handle := map[string]controlplane.Handler{
		"planner": (*controlplane.Plane).Planner, "provisioner": (*controlplane.Plane).Provisioner,
		"publisher": (*controlplane.Plane).Publisher, "janitor": (*controlplane.Plane).Janitor,
		"rollout": func(_ *controlplane.Plane, ctx context.Context, payload []byte) ([]byte, error) {
			return durable.Handle(ctx, payload, w.rollouts.Do)
		},
	}[name]
	f := &controlplane.Function{Handle: handle, Open: func(context.Context) (*controlplane.Plane, error) { return w.planes[name], nil }}
	out, err := f.Invoke(ctx, payload)
	if failure, ok := err.(messages.InvokeResponse_Error); ok { //nolint:errorlint // Lambda's runtime library uses the same type assertion
		return nil, &asl.FunctionError{Type: failure.Type, Message: failure.Message}
	}
	return out, err
}

// call invokes a function and decodes its response.
func (w *world) call(name string, in, out any) {
	w.Helper()
	payload, err := json.Marshal(in)
	w.must(err)
	answer, err := w.Invoke(w.Context(), name, payload)
	w.must(err)
	w.must(json.Unmarshal(answer, out))
}

// put writes an object as the administrator and returns its version.
func (w *world) put(bucket, key string, body []byte) string {
	w.Helper()
	out, err := w.bucket.PutObject(w.Context(), &sdk.PutObjectInput{Bucket: &bucket, Key: &key, Body: bytes.NewReader(body)})
	w.must(err)
	return aws.ToString(out.VersionId)
}

// caller returns the client that a caller of the control plane uses.
func (w *world) caller() *remote.Plane {
	w.Helper()
	cfg := w.config("caller")
	d := descriptor.Descriptor{
		Version: descriptor.Version, Release: "test", StateMachine: runMachine, Table: table, UploadsBucket: uploads, Region: region,
		Account: account, StateBucket: stateBucket, VaultKey: w.vaultKey, RolloutStateMachine: rolloutMachine,
	}
	b, err := json.Marshal(d)
	w.must(err)
	_, err = ssm.NewFromConfig(adminConfig(w.T)).PutParameter(w.Context(), &ssm.PutParameterInput{
		Name: aws.String(descriptor.Parameter("slipway")), Value: aws.String(string(b)), Type: ssmtypes.ParameterTypeString, Overwrite: aws.Bool(true),
	})
	w.must(err)
	found, err := descriptor.Read(w.Context(), ssm.NewFromConfig(cfg), "")
	w.must(err)
	p := remote.Connect(cfg, found, userID)
	p.Start = startedByCaller{w: w, client: sfn.NewFromConfig(cfg)}
	return p
}

func objectCreatedEvent(key, version string) []byte {
	return []byte(fmt.Sprintf(`{"source":"aws.s3","detail-type":"Object Created","time":"2026-11-29T21:31:24Z","detail":{"bucket":{"name":%q},"object":{"key":%q,"size":1,"version-id":%q}}}`, uploads, key, version))
}
