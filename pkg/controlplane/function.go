package controlplane

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"runtime/debug"
	"sync"
	"time"

	"github.com/aws/aws-lambda-go/lambda"
	"github.com/aws/aws-lambda-go/lambda/messages"
	"github.com/aws/aws-lambda-go/lambdacontext"
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"

	"github.com/slipway-cdk/slipway/pkg/aws/connections"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// Handler handles the payload of one invocation.
type Handler func(p *Plane, ctx context.Context, payload []byte) ([]byte, error)

// These are the error names that Step Functions sees if a function is misconfigured or panics. The state machines do not retry them.
const (
	errorMisconfigured = "Slipway.Misconfigured"
	errorPanic         = "Slipway.Panic"
)

// maxMessage is the maximum length of an error message that the function returns, in bytes. Step Functions keeps a cause of up to 32,768
// characters in the execution's history.
const maxMessage = 4096

// Function serves the invocations of one Lambda function.
type Function struct {
	Handle Handler
	// Open creates the Plane (the deployment engine with its AWS clients). It is called during the first invocation.
	Open   func(ctx context.Context) (*Plane, error)
	Logger *slog.Logger
	// metrics may be nil, which disables metrics.
	metrics *metrics

	mu    sync.Mutex
	plane *Plane
}

var _ lambda.Handler = (*Function)(nil)

// ServeOn is like Serve, but calls open to create the Plane.
func ServeOn(open func(aws.Config, Environment, *slog.Logger) (*Plane, error), handle Handler) {
	logger := slog.New(slog.NewJSONHandler(os.Stderr, nil)).With("function", lambdacontext.FunctionName)
	lambda.Start(&Function{
		Handle: handle, Logger: logger,
		metrics: &metrics{out: os.Stdout, plane: os.Getenv(PlaneNameVariable), now: time.Now},
		Open: func(ctx context.Context) (*Plane, error) {
			env, err := ReadEnvironment(os.Getenv)
			if err != nil {
				return nil, err
			}
			cfg, err := config.LoadDefaultConfig(ctx)
			if err != nil {
				return nil, fmt.Errorf("loading the AWS configuration: %w", err)
			}
			return open(connections.Configure(cfg), env, logger)
		},
	})
}

// Invoke implements lambda.Handler. It gives each failure an error name that the state machine can match. It logs IDs, names and times, but
// never the payload.
func (f *Function) Invoke(ctx context.Context, payload []byte) (out []byte, err error) {
	logger := f.logger(ctx, payload)
	began := time.Now()
	defer func() {
		failure := messages.InvokeResponse_Error{}
		if r := recover(); r != nil {
			// Log only the Go type of the panic value and the stack trace, because the value itself may contain secrets.
			logger.Error("panic", "kind", fmt.Sprintf("%T", r), "stack", string(debug.Stack()))
			failure.Type = errorPanic
			failure.Message = "the function panicked: its log says where"
			failure.ShouldExit = true
			out = nil
			err = failure
		} else if err != nil {
			failure.Type = nameOf(err)
			failure.Message = texts.Clip(err.Error(), maxMessage)
			out = nil
			err = failure
		}
		took := slog.Int64("durationMs", time.Since(began).Milliseconds())
		if err != nil {
			logger.Error("invocation failed", "errorType", failure.Type, "error", failure.Message, took)
			return
		}
		logger.Info("invocation done", took)
		if f.metrics != nil {
			f.metrics.write(metricsOf(payload, out, f.metrics.now()), logFieldsOf(payload).texts())
		}
	}()
	plane, err := f.open(ctx)
	if err != nil {
		return nil, &run.HandlerError{Name: errorMisconfigured, Err: err}
	}
	return f.Handle(plane, context.WithValue(ctx, metricsKey{}, f.metrics), payload)
}

// open creates the Plane (the deployment engine with its AWS clients) on first use, and caches it. If creating it fails, the next Lambda
// invocation tries again.
func (f *Function) open(ctx context.Context) (*Plane, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.plane == nil {
		plane, err := f.Open(ctx)
		if err != nil {
			return nil, err
		}
		f.plane = plane
	}
	return f.plane, nil
}

// logger returns a logger with the request ID and the IDs from the payload.
func (f *Function) logger(ctx context.Context, payload []byte) *slog.Logger {
	input := logFieldsOf(payload)
	var with []any
	if lc, ok := lambdacontext.FromContext(ctx); ok {
		with = append(with, "requestId", lc.AwsRequestID)
	}
	for _, a := range []struct{ name, value string }{{"runId", input.RunID}, {"rollout", input.Rollout}, {"action", input.Action}, {"op", input.Op}} {
		if a.value != "" {
			with = append(with, a.name, texts.Clip(a.value, maxMessage))
		}
	}
	if input.Wave != 0 {
		with = append(with, "wave", input.Wave)
	}
	logger := f.Logger
	if logger == nil {
		logger = slog.New(slog.DiscardHandler)
	}
	return logger.With(with...)
}

// logFields holds the payload fields that identify an invocation in logs.
type logFields struct {
	RunID   string `json:"runId"`
	Rollout string `json:"rollout"`
	Action  string `json:"action"`
	Op      string `json:"op"`
	Wave    int    `json:"wave"`
}

// logFieldsOf extracts the fields that identify an invocation from a payload. It ignores errors, because the handler rejects an invalid
// payload.
func logFieldsOf(payload []byte) logFields {
	var a logFields
	_ = json.Unmarshal(payload, &a)
	return a
}

func (a logFields) texts() map[string]string {
	return map[string]string{"runId": texts.Clip(a.RunID, maxMessage), "op": texts.Clip(a.Op, maxMessage)}
}

// nameOf returns the error name that the state machine receives for err.
func nameOf(err error) string {
	if failed, ok := errors.AsType[*run.HandlerError](err); ok {
		return failed.Name
	}
	return run.ErrorUnavailable
}
