package durable

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
	"github.com/slipway-cdk/slipway/pkg/lib/child"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// maxFunctionOutput is the size limit of a function's response, in bytes. It is small because the response is stored, and is read again
// each time the rollout resumes.
const maxFunctionOutput = 256 << 10

// Function calls a Lambda function or a local program with JSON input, and returns its output. It never retries a call that may have run.
type Function func(ctx context.Context, input []byte) ([]byte, error)

// programFunction returns a Function that runs a program with the input on its standard input. A nonzero exit status is an error.
func programFunction(path string) Function {
	return func(ctx context.Context, input []byte) ([]byte, error) {
		var stderr child.Output
		var out outputHead
		cmd := exec.CommandContext(ctx, path)
		cmd.Stdin = bytes.NewReader(input)
		cmd.Stdout = &out
		cmd.Stderr = &stderr
		cmd.WaitDelay = 5 * time.Second
		child.Group(cmd)
		if err := cmd.Run(); err != nil {
			child.Kill(cmd)
			return nil, fmt.Errorf("%w: %s", err, cmp.Or(stderr.Tail(), "it printed nothing"))
		}
		return out, nil
	}
}

// outputHead is a writer that keeps the first maxFunctionOutput+1 bytes, which is enough to detect output that is too large.
type outputHead []byte

var _ io.Writer = (*outputHead)(nil)

func (h *outputHead) Write(p []byte) (int, error) {
	*h = append(*h, p[:min(len(p), maxFunctionOutput+1-len(*h))]...)
	return len(p), nil
}

// ParseFunctionARN parses the ARN of a Lambda function. The error is diag.Diagnostics.
func ParseFunctionARN(text string) (arn.ARN, error) {
	a, err := arn.Parse(text)
	if err != nil || a.Service != "lambda" || a.Region == "" || a.AccountID == "" || !strings.HasPrefix(a.Resource, "function:") {
		return a, diag.Errorf(text+" is not a valid function", "a function's ARN is arn:aws:lambda:REGION:ACCOUNT:function:NAME").WithCode("invalid_function")
	}
	return a, nil
}

// Accounts returns the AWS configuration for an account and region. Each request made with it uses the IAM role that acting.With has put in
// the request's context.
type Accounts func(account, region string) aws.Config

// Lambda returns a Function that assumes the given role and invokes a Lambda function. The call belongs to no stack, so the role session's
// tag for the stack name has the value "rollout".
func (config Accounts) Lambda(function arn.ARN, role acting.Role, rollout string) Function {
	client := lambda.NewFromConfig(config(function.AccountID, function.Region), func(o *lambda.Options) { o.Retryer = aws.NopRetryer{} })
	return func(ctx context.Context, input []byte) ([]byte, error) {
		ctx = acting.With(ctx, acting.Acting{Role: role, RunID: rollout, Stack: addrs.StackRef{Account: function.AccountID, Region: function.Region, Name: "rollout"}})
		var out *lambda.InvokeOutput
		err := untilAccepted(ctx, clock.Real{}, func() (err error) {
			out, err = client.Invoke(ctx, &lambda.InvokeInput{FunctionName: aws.String(function.String()), Payload: input})
			return err
		})
		if err != nil {
			return nil, err
		}
		if out.FunctionError != nil {
			var failure struct{ ErrorType, ErrorMessage string }
			_ = json.Unmarshal(out.Payload, &failure) // a decoding error is ignored, because the call is reported as failed either way
			return nil, fmt.Errorf("%s: %s", cmp.Or(failure.ErrorType, *out.FunctionError), failure.ErrorMessage)
		}
		return out.Payload, nil
	}
}

// untilAccepted repeats an invocation that Lambda rejects because the function is throttled or not ready. After any other error, the
// function may have run.
func untilAccepted(ctx context.Context, clk clock.Clock, invoke func() error) error {
	pauses := backoff.Policy{First: time.Second, Max: 15 * time.Second, Jitter: backoff.EqualJitter, Interrupted: backoff.BothErrors}
	var notReadySince time.Time
	return pauses.Retry(ctx, clk, func(err error) bool {
		if !awscall.NotReady(err) {
			return awscall.Throttled(err) || awscall.Code(err) == "EC2ThrottledException"
		}
		notReadySince = cmp.Or(notReadySince, clk.Now())
		return clk.Now().Sub(notReadySince) < awscall.ReadyTimeout
	}, invoke)
}
