// Package awsinvoke calls a function or runs a state machine once. It is separate from package runcode so that a program that supports only
// --local need not link the clients.
package awsinvoke

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	lambdatypes "github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/aws-sdk-go-v2/service/sfn"
	sfntypes "github.com/aws/aws-sdk-go-v2/service/sfn/types"
	"github.com/aws/smithy-go/middleware"

	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/report/runcode"
)

// Invoker calls targets in one account and region.
type Invoker struct {
	Config aws.Config
	Clock  clock.Clock
	// Started receives the ARN of an execution before the wait for its end.
	Started func(execution string)
}

// Invoke calls a target, and waits for its result. name is that of a state machine's execution. A call that may have run is never
// repeated. Errors are diag.Diagnostics.
func (i Invoker) Invoke(ctx context.Context, t runcode.Target, name string) (runcode.Result, error) {
	switch {
	case t.Express:
		return i.runExpress(ctx, t, name)
	case t.StateMachine:
		return i.runStandard(ctx, t, name)
	}

	return i.callFunction(ctx, t)
}

// rejections repeats a call that AWS has rejected without running it. A new function in a VPC takes a while to become ready.
var rejections = backoff.Policy{First: time.Second, Max: 8 * time.Second, Attempts: 6, Interrupted: backoff.LastError}

// once makes a call with a client that has no retries of its own.
func (i Invoker) once(ctx context.Context, call func(aws.Config) error) error {
	cfg := i.Config.Copy()
	cfg.Retryer = func() aws.Retryer { return aws.NopRetryer{} }
	cfg.RetryMaxAttempts = 0

	wasRejected := func(err error) bool { return awscall.NotReady(err) || awscall.Throttled(err) }

	return rejections.Retry(ctx, i.Clock, wasRejected, func() error { return call(cfg) })
}

func (i Invoker) callFunction(ctx context.Context, t runcode.Target) (runcode.Result, error) {
	var out *lambda.InvokeOutput

	err := i.once(ctx, func(cfg aws.Config) (err error) {
		out, err = lambda.NewFromConfig(cfg).Invoke(ctx, &lambda.InvokeInput{FunctionName: &t.Name, Payload: t.Input, LogType: lambdatypes.LogTypeTail})
		return err
	})
	if err != nil {
		return runcode.Result{}, explain(t, "lambda:InvokeFunction", err)
	}

	log, _ := base64.StdEncoding.DecodeString(aws.ToString(out.LogResult)) // The result counts even without its log.
	result := runcode.Result{Output: out.Payload, Log: strings.ToValidUTF8(string(log), "")}
	result.ID, _ = awsmiddleware.GetRequestIDMetadata(out.ResultMetadata)

	if out.FunctionError != nil {
		var failure struct{ ErrorType, ErrorMessage string }
		_ = json.Unmarshal(out.Payload, &failure) // A custom runtime may respond with anything.
		result.Failure = cmp.Or(texts.JoinNonEmpty(": ", failure.ErrorType, failure.ErrorMessage), *out.FunctionError)
	}

	return result, nil
}

func (i Invoker) runExpress(ctx context.Context, t runcode.Target, name string) (runcode.Result, error) {
	var out *sfn.StartSyncExecutionOutput

	err := i.once(ctx, func(cfg aws.Config) (err error) {
		client := sfn.NewFromConfig(cfg, keepConfiguredHost)
		out, err = client.StartSyncExecution(ctx, &sfn.StartSyncExecutionInput{StateMachineArn: &t.Name, Name: &name, Input: new(string(t.Input))})
		return err
	})
	if err != nil {
		return runcode.Result{}, explain(t, "states:StartSyncExecution", err)
	}

	return resultOf(out.ExecutionArn, string(out.Status), out.Output, out.Error, out.Cause), nil
}

// keepConfiguredHost stops the SDK from putting "sync-" before the host of an endpoint that the user has configured.
func keepConfiguredHost(o *sfn.Options) {
	if o.BaseEndpoint == nil {
		return
	}

	o.APIOptions = append(o.APIOptions, func(stack *middleware.Stack) error {
		_, err := stack.Finalize.Remove("EndpointHostPrefix")
		return err
	})
}

var polls = backoff.Policy{First: 200 * time.Millisecond, Max: 3 * time.Second}

var errRunning = errors.New("the execution is still running")

func (i Invoker) runStandard(ctx context.Context, t runcode.Target, name string) (runcode.Result, error) {
	var started *sfn.StartExecutionOutput

	err := i.once(ctx, func(cfg aws.Config) (err error) {
		started, err = sfn.NewFromConfig(cfg).StartExecution(ctx, &sfn.StartExecutionInput{StateMachineArn: &t.Name, Name: &name, Input: new(string(t.Input))})
		return err
	})
	if err != nil {
		return runcode.Result{}, explain(t, "states:StartExecution", err)
	}

	i.Started(aws.ToString(started.ExecutionArn))

	client := sfn.NewFromConfig(i.Config)
	var out *sfn.DescribeExecutionOutput

	err = polls.Retry(ctx, i.Clock, func(err error) bool { return errors.Is(err, errRunning) || awscall.Throttled(err) }, func() (err error) {
		out, err = client.DescribeExecution(ctx, &sfn.DescribeExecutionInput{ExecutionArn: started.ExecutionArn})
		if err == nil && out.Status == sfntypes.ExecutionStatusRunning {
			return errRunning
		}

		return err
	})
	if err != nil {
		return runcode.Result{}, diag.Diagnostics{{
			Severity: diag.Error, Code: "invocation_unknown", Summary: "the execution has started, but its result is not known", Detail: err.Error(),
			Next: "Don't start it again. Look up " + aws.ToString(started.ExecutionArn) + " in Step Functions, which takes states:DescribeExecution.",
		}}
	}

	return resultOf(started.ExecutionArn, string(out.Status), out.Output, out.Error, out.Cause), nil
}

func resultOf(execution *string, status string, output, code, cause *string) runcode.Result {
	result := runcode.Result{ID: aws.ToString(execution), Output: []byte(aws.ToString(output))}
	if status != string(sfntypes.ExecutionStatusSucceeded) {
		result.Failure = texts.JoinNonEmpty(": ", status, aws.ToString(code), aws.ToString(cause))
	}

	return result
}

// explain says whether the code may have run despite an error of its call.
func explain(t runcode.Target, action string, err error) error {
	d := diag.Diagnostic{Severity: diag.Error, Code: "invocation_rejected", Summary: t.Name + " was not invoked", Detail: err.Error()}
	_, lacksRole := errors.AsType[*accounts.RoleError](err)
	status := awscall.Status(err)

	switch {
	case lacksRole:
		d.Next = "Use credentials of account " + t.Account + ", or give it a profile or a role under context.slipway.accounts in cdk.json."
	case awscall.Code(err) == "AccessDeniedException":
		d.Next = "Allow " + action + " on it for your own credentials, or for the role that you use in account " + t.Account + "."
	case status >= http.StatusBadRequest && status < http.StatusInternalServerError:
		d.Next = "Correct that, and repeat the command."
	default:
		d.Code = "invocation_unknown"
		d.Summary = "it is not known whether " + t.Name + " has run"
		d.Next = "Look at its log before you invoke it again."
	}

	return diag.Diagnostics{d}
}
