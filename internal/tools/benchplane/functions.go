package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/aws/aws-lambda-go/lambda/messages"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/controlplane"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/planpolicy"
)

// These are the names of the control plane's Lambda functions.
const (
	planner     = "planner"
	provisioner = "provisioner"
	publisher   = "publisher"
	janitor     = "janitor"
)

var handlers = map[string]controlplane.Handler{
	planner: (*controlplane.Plane).Planner, provisioner: (*controlplane.Plane).Provisioner,
	publisher: (*controlplane.Plane).Publisher, janitor: (*controlplane.Plane).Janitor,
}

// functions simulates Lambda. A function instance serves one invocation at a time, and shares no memory with other instances.
type functions struct {
	world *world

	mu      sync.Mutex
	idle    map[string][]*instance
	created map[string]int
}

type instance struct {
	*controlplane.Function
	name string
}

// Invoke implements asl.Functions.
func (f *functions) Invoke(ctx context.Context, function string, payload []byte) ([]byte, error) {
	in, isNew := f.acquire(function)
	defer f.release(function, in)
	s := span{start: time.Now(), actor: in.name, kind: spanInvocation, what: string(warm)}
	latency := warmInvocation
	if isNew && f.world.mode == cold {
		s.what = string(cold)
		latency = coldInvocation
	}
	time.Sleep(latency)
	f.world.trace.add(s)

	s.start = time.Now()
	s.kind = spanHandler
	out, err := in.Invoke(ctx, payload)
	s.what = texts.Clip(string(payload), 160) + " -> " + texts.Clip(string(out), 160)
	if failed, ok := errors.AsType[messages.InvokeResponse_Error](err); ok {
		s.what += failed.Type + ": " + failed.Message
		err = &asl.FunctionError{Type: failed.Type, Message: failed.Message}
	}
	f.world.trace.add(s)
	return out, err
}

// acquire returns the most recently used idle instance of a function. If none is idle, it creates an instance.
func (f *functions) acquire(function string) (in *instance, isNew bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if idle := f.idle[function]; len(idle) > 0 {
		f.idle[function] = idle[:len(idle)-1]
		return idle[len(idle)-1], false
	}
	f.created[function]++
	name := fmt.Sprintf("%s#%d", function, f.created[function])
	open := func(context.Context) (*controlplane.Plane, error) { return f.open(function, name) }
	return &instance{name: name, Function: &controlplane.Function{Handle: handlers[function], Open: open}}, true
}

func (f *functions) release(function string, in *instance) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.idle[function] = append(f.idle[function], in)
}

// retire discards all idle Lambda instances, so that the next invocations are cold starts.
func (f *functions) retire() {
	f.mu.Lock()
	defer f.mu.Unlock()
	clear(f.idle)
}

// open sets up an instance of a Lambda function, as the function's real program in functions/ does. It uses the default parameters of the
// control plane's stack. The only difference from the real program is the resource providers.
func (f *functions) open(function, name string) (*controlplane.Plane, error) {
	variables := map[string]string{
		controlplane.StateBucketVariable: fakeplane.StateBucket, controlplane.UploadsBucketVariable: fakeplane.UploadsBucket,
		controlplane.TableNameVariable: fakeplane.Table, controlplane.VaultKeyVariable: fakeplane.VaultKey,
		controlplane.RunStateMachineVariable: fakeplane.RunMachine, controlplane.EventBusVariable: "default",
		controlplane.AccountConcurrencyVariable: fmt.Sprint(accountConcurrency),
		"AWS_LAMBDA_FUNCTION_NAME":              function, "AWS_LAMBDA_LOG_STREAM_NAME": name,
	}
	if limit := f.world.limit; limit > 0 {
		variables[controlplane.ConcurrencyLimitVariable] = fmt.Sprint(limit)
	}
	env, err := controlplane.ReadEnvironment(func(name string) string { return variables[name] })
	if err != nil {
		return nil, err
	}
	transport := network{cloud: f.world.cloud, trace: f.world.trace, actor: name, conflicts: f.world.conflicts}
	logger := slog.New(slog.DiscardHandler)
	if function == publisher {
		return controlplane.ForAssets(fakeplane.Config(transport), env, logger)
	}
	p := controlplane.New(fakeplane.Config(transport), env, logger)
	p.Engine.Providers = providers(underRole{next: transport, roles: p.Engine.Roles})
	if function == planner {
		p.Engine.Judge = planpolicy.Judge
	}
	return p, nil
}

// underRole is an HTTP transport that fetches the credentials of the stack's role before each request. The sandbox's providers don't need
// these credentials. The real providers do, so the benchmark has to include the cost of fetching them.
type underRole struct {
	next  http.RoundTripper
	roles acting.Roles
}

// RoundTrip implements http.RoundTripper.
func (u underRole) RoundTrip(r *http.Request) (*http.Response, error) {
	denied, err := u.roles.Check(r.Context(), fakeaws.Account)
	if denied != nil {
		err = errors.New(denied.Detail)
	}
	if err != nil {
		return nil, err
	}
	return u.next.RoundTrip(r)
}
