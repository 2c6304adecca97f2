// Package invoke calls the functions of rollouts, once: JSON in, JSON out.
package invoke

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
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/slipway-cdk/slipway/internal/util/child"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run/acting"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// MaxOutput is the most that a function may answer, in bytes: every replay reads it again.
const MaxOutput = 256 << 10

// Function is one that may be called.
type Function func(ctx context.Context, input []byte) ([]byte, error)

// Program runs a program with the input on its standard input. It has failed unless it exits with 0.
func Program(path string) Function {
	return func(ctx context.Context, input []byte) ([]byte, error) {
		var said child.Output
		var out head
		cmd := exec.CommandContext(ctx, path)
		cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = bytes.NewReader(input), &out, &said, 5*time.Second
		child.Group(cmd)
		if err := cmd.Run(); err != nil {
			child.Kill(cmd)
			return nil, fmt.Errorf("%w: %s", err, cmp.Or(said.Tail(), "it printed nothing"))
		}
		return out, nil
	}
}

// head keeps enough of what is written to tell that it is too much.
type head []byte

var _ io.Writer = (*head)(nil)

func (h *head) Write(p []byte) (int, error) {
	*h = append(*h, p[:min(len(p), MaxOutput+1-len(*h))]...)
	return len(p), nil
}

// ParseARN reads the ARN of a function of Lambda. The error is diag.Diagnostics.
func ParseARN(text string) (arn.ARN, error) {
	a, err := arn.Parse(text)
	if err != nil || a.Service != "lambda" || a.Region == "" || a.AccountID == "" || !strings.HasPrefix(a.Resource, "function:") {
		return a, diag.Errorf(text+" is not a valid function", "a function's ARN is arn:aws:lambda:REGION:ACCOUNT:function:NAME")
	}
	return a, nil
}

// Accounts gives the configuration for an account and region, whose credentials are those of the context's acting.Acting.
type Accounts func(account, region string) aws.Config

// Lambda invokes a function of Lambda for a rollout, under a role. Its session is tagged as that of a stack "rollout".
func (config Accounts) Lambda(function arn.ARN, role acting.Role, rollout string) Function {
	client := lambda.NewFromConfig(config(function.AccountID, function.Region), func(o *lambda.Options) {
		// Only of a call that was throttled it is known that the function has not run.
		o.Retryer = retry.NewStandard(func(o *retry.StandardOptions) {
			o.MaxAttempts, o.Retryables = 8, []retry.IsErrorRetryable{retry.RetryableErrorCode{Codes: retry.DefaultThrottleErrorCodes}}
		})
	})
	return func(ctx context.Context, input []byte) ([]byte, error) {
		ctx = acting.With(ctx, acting.Acting{Role: role, RunID: rollout, Stack: runlog.StackRef{Account: function.AccountID, Region: function.Region, Name: "rollout"}})
		out, err := client.Invoke(ctx, &lambda.InvokeInput{FunctionName: aws.String(function.String()), Payload: input})
		if err != nil {
			return nil, err
		}
		if out.FunctionError != nil {
			var told struct{ ErrorType, ErrorMessage string }
			_ = json.Unmarshal(out.Payload, &told) // it has failed, whatever it says
			return nil, fmt.Errorf("%s: %s", cmp.Or(told.ErrorType, *out.FunctionError), told.ErrorMessage)
		}
		return out.Payload, nil
	}
}
