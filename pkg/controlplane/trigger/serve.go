package trigger

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/sfn"

	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"

	"github.com/slipway-cdk/slipway/pkg/aws/connections"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// The environment variables of the trigger function. They are a subset of the variables of the other Lambda functions.
const (
	UploadsBucketVariable     = "UPLOADS_BUCKET"
	stateBucketVariable       = "STATE_BUCKET"
	stateBucketRegionVariable = "STATE_BUCKET_REGION"
	RunStateMachineVariable   = "RUN_STATE_MACHINE_ARN"
)

// Serve returns the Lambda handler of the trigger function. Pass os.Getenv as the second argument. The first invocation creates the AWS
// clients. If that fails, the next invocation tries again.
func Serve(logger *slog.Logger, get func(string) string) func(context.Context, json.RawMessage) (Started, error) {
	var mu sync.Mutex
	var t *Trigger
	return func(ctx context.Context, payload json.RawMessage) (Started, error) {
		mu.Lock()
		if t == nil {
			cfg, err := config.LoadDefaultConfig(ctx)
			if err == nil {
				t, err = New(connections.Configure(cfg), get, logger)
			}
			if err != nil {
				mu.Unlock()
				return Started{}, fmt.Errorf("setting up the function: %w", err)
			}
		}
		ready := t
		mu.Unlock()
		started, err := ready.Handle(ctx, payload)
		if err != nil {
			logger.ErrorContext(ctx, "no deployment could be started", "error", err)
		}
		return started, err
	}
}

// New creates a Trigger from the function's environment variables.
func New(cfg aws.Config, get func(string) string, logger *slog.Logger) (*Trigger, error) {
	machine, err := arn.Parse(get(RunStateMachineVariable))
	if err != nil || machine.Service != "states" || machine.AccountID == "" || !strings.HasPrefix(machine.Resource, "stateMachine:") {
		return nil, errors.New("the environment variable " + RunStateMachineVariable + " is not the ARN of a state machine")
	}
	bucket := get(UploadsBucketVariable)
	if bucket == "" {
		return nil, errors.New("the environment variable " + UploadsBucketVariable + " is not set")
	}
	t := &Trigger{
		Objects: s3store.NewClient(cfg, ""), Executions: sfn.NewFromConfig(cfg), Bucket: bucket, Account: machine.AccountID, Machine: machine.String(),
		Clock: clock.Real{}, Logger: logger,
	}
	if name := get(stateBucketVariable); name != "" {
		t.Notices = &s3store.Store{Client: s3store.NewClient(cfg, get(stateBucketRegionVariable)), Bucket: name, Owner: machine.AccountID}
	}
	return t, nil
}
