package run_test

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/internal/testsupport/functionroles"
	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/testworld/machines"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	hostedMachines   = "arn:aws:states:eu-west-1:111111111111:stateMachine:"
	hostedExecutions = "arn:aws:states:eu-west-1:111111111111:execution:run:"
)

// hosted is a control plane in virtual time: the shipped state machines, and services that can be throttled.
type hosted struct {
	*world
	x *asl.Executor
	// before is atomic, because tests set it while executions are running.
	before atomic.Pointer[func(call string) error]

	mu sync.Mutex
	// throttled has the end of each service's throttling, and refused counts the requests that have met it.
	throttled map[string]time.Time
	refused   int
	// provisioning is the time that provisioners have spent in Lambda.
	provisioning time.Duration
}

func onControlPlane(t *testing.T, test func(h *hosted)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		h := &hosted{world: newWorld(t), throttled: map[string]time.Time{}}
		h.clk, h.cloud.clk = clocktest.NewFake(time.Now()), clock.Real{}
		e := h.engine
		e.Objects = intercept.Objects(func(_ intercept.Call, do func(objectstore.Store) error) error {
			if h.throttles("S3") {
				return &smithy.GenericAPIError{Code: "SlowDown"}
			}
			return do(h.objects)
		})
		e.Log = intercept.RunLog(func(c intercept.Call, do func(runlog.Store) error) error {
			if h.throttles("DynamoDB") || c.Writes && h.throttles("DynamoDB writes") || c.Name == "put op" && h.throttles("DynamoDB transactions") {
				return &smithy.GenericAPIError{Code: "ThrottlingException"}
			}
			return do(h.log)
		})
		e.Clock, e.States, e.Executions = clock.Real{}, &state.Store{Objects: e.Objects, Clock: clock.Real{}}, h
		h.guard().Engine(e)
		e.Wake = func(_ context.Context, token string) error {
			_ = h.x.SendTaskSuccess(token, []byte("{}")) // it fails if the task has timed out
			return nil
		}
		h.x = machines.New(t, machines.ARNs{Run: hostedMachines + "run", Settle: hostedMachines + "settle"}, h, clock.Real{})
		h.x.Store = hostedStore{h.x.Store, h}
		defer func() { equal(t, nil, h.x.Close(), "closing the executor: %v") }()
		test(h)
	})
}

// beforeInvocations runs hook ahead of every invocation, which it can fail. call is the function's name and its payload.
func (h *hosted) beforeInvocations(hook func(call string) error) { h.before.Store(&hook) }

// throttleFrom throttles a service for a time, from the first invocation that contains all parts.
func (h *hosted) throttleFrom(service string, d time.Duration, parts ...string) {
	h.beforeInvocations(func(call string) error {
		h.mu.Lock()
		defer h.mu.Unlock()
		begins := h.throttled[service].IsZero()
		for _, part := range parts {
			begins = begins && strings.Contains(call, part)
		}
		if begins {
			h.throttled[service] = time.Now().Add(d)
		}
		return nil
	})
}

func (h *hosted) throttles(service string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if time.Now().Before(h.throttled[service]) {
		h.refused++
		return true
	}
	return false
}

// Invoke implements asl.Functions.
func (h *hosted) Invoke(ctx context.Context, function string, payload []byte) ([]byte, error) {
	if before := h.before.Load(); before != nil {
		if err := (*before)(function + " " + string(payload)); err != nil {
			return nil, err
		}
	}
	if h.throttles("Lambda") || h.throttles(function) {
		return nil, &asl.FunctionError{Type: "Lambda.TooManyRequestsException", Message: "Rate Exceeded."}
	}
	began := time.Now()
	out, err := machines.Handlers{Engine: h.engine}.Invoke(functionroles.Invoking(ctx, "slipway-"+function), function, payload)
	if function == "provisioner" {
		h.mu.Lock()
		h.provisioning += time.Since(began)
		h.mu.Unlock()
	}
	return out, err
}

// Running implements run.Executions.
func (h *hosted) Running(_ context.Context, name string) (bool, error) {
	if h.throttles("DescribeExecution") {
		return false, &smithy.GenericAPIError{Code: "ThrottlingException"}
	}
	return h.x.Carries(hostedExecutions + name), nil
}

// Check implements acting.Roles.
func (h *hosted) Check(context.Context, string) (*diag.Diagnostic, error) {
	if h.throttles("STS") {
		return nil, &smithy.GenericAPIError{Code: "Throttling"}
	}
	return nil, nil
}

// hostedStore refuses to start executions while one of the quotas of Step Functions is exceeded.
type hostedStore struct {
	asl.Store
	h *hosted
}

func (s hostedStore) Create(ctx context.Context, x asl.Execution, first []asl.Event) (asl.Execution, bool, error) {
	for _, code := range []string{"Throttling", "ExecutionLimitExceeded"} {
		if s.h.throttles(code) {
			return asl.Execution{}, false, &asl.APIError{Code: code, Message: "Rate exceeded"}
		}
	}
	return s.Store.Create(ctx, x, first)
}

// execute runs the executions of some runs side by side, to their end, and returns the first run's header.
func (h *hosted) execute(runs ...*machine) runlog.Header {
	h.Helper()
	for _, m := range runs {
		must(h.x.Start(h.Context(), hostedMachines+"run", m.name, encoded(object{"runId": m.runID})))(h)
	}
	ctx, cancel := context.WithTimeout(h.Context(), 5*time.Hour)
	defer cancel()
	for _, m := range runs {
		must(h.x.Wait(ctx, hostedExecutions+m.name))(h)
	}
	return h.header(runs[0].runID)
}
