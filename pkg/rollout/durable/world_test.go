package durable

import (
	"context"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/internal/testsupport/testworld/machines"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/callbacktest"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/isolated"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

func TestMain(m *testing.M) {
	isolated.Serve()
	os.Exit(m.Run())
}

const (
	id      = "261225000000000007"
	token   = "correct-horse"
	machine = "arn:aws:states:eu-west-1:111111111111:stateMachine:rollout"

	approval = `{"type":"com.gitlab.cd.steps.approval"}`
	own      = `{"type":"com.x.own"}`
)

func wait(seconds string) string {
	return `{"type":"com.gitlab.cd.steps.wait","seconds":` + seconds + `}`
}

func stage(name string, steps ...string) string {
	return `{"type":"com.gitlab.cd.steps.stage","name":"` + name + `","steps":[` + strings.Join(steps, ",") + `]}`
}

// world is a test fixture that runs the production state machine on in-memory stores. It has a fake event receiver and one function, named
// "f", that rollouts can call. It has no stacks.
type world struct {
	Site
	run.Executions
	t        testing.TB
	engine   *Engine
	executor *asl.Executor
	order    *spec.Order
	receiver *callbacktest.Receiver

	// function handles the calls to the function "f" and to every policy function.
	function func(input string) (string, error)
	// status is optional. If it returns a nonzero HTTP status, that status replaces the event receiver's response.
	status func(*http.Request) int
	// twice, if true, makes every invocation of the rollout run twice concurrently.
	twice bool

	mu    sync.Mutex
	calls []string
}

// runInVirtualTime runs a test in virtual time.
func runInVirtualTime(t *testing.T, test func(w *world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { test(newWorld(t)) })
}

func newWorld(t testing.TB) *world {
	w := &world{t: t, receiver: callbacktest.New(id, token), function: func(string) (string, error) { return "{}", nil }}
	w.executor = machines.New(t, machines.ARNs{Rollout: machine}, w, clock.Real{})
	w.engine = &Engine{
		Site: w, Executions: InProcess{w.executor, machine}, Program: isolated.Here, Web: WebClient{Transport: w},
		Runs: &run.Engine{
			Objects: &memory.Objects{}, Log: &memory.RunLog{}, Clock: clock.Real{}, Executions: w,
			Vault: &secret.Vault{Sealer: &secret.KeyFile{Path: filepath.Join(t.TempDir(), "key")}},
		},
	}
	w.order = &spec.Order{
		ID: id, Organization: "3", CreatedAt: time.Now(), Environments: map[string]any{}, Callback: "https://receiver.test",
		ApprovalTimeout: 7200, PolicyTimeout: 60, Functions: map[string]spec.Function{"f": {ARN: "f"}},
	}
	return w
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) Invoke(ctx context.Context, _ string, payload []byte) ([]byte, error) {
	var twin sync.WaitGroup
	defer twin.Wait()
	if w.twice {
		twin.Go(func() { _, _ = Handle(ctx, payload, w.engine.Do) })
	}
	return machines.Response(Handle(ctx, payload, w.engine.Do))
}

func (w *world) RoundTrip(req *http.Request) (*http.Response, error) {
	if w.status != nil {
		if status := w.status(req); status != 0 {
			return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader("well, " + token))}, nil
		}
	}
	return w.receiver.RoundTrip(req)
}

func (*world) HolderAlive(context.Context, string) bool { return true }
func (*world) LossApprover(context.Context, *spec.Order, Work, []addrs.StackRef) (Approver, error) {
	return RolloutApprover, nil
}

func (*world) MayTest(context.Context, *spec.Order, bool) error { return nil }

func (*world) MayReach(context.Context, *spec.Order, string) error { return nil }
func (*world) Release(string) error                                { return nil }

func (w *world) Function(context.Context, *spec.Order, spec.Function) (Function, error) {
	return func(_ context.Context, input []byte) ([]byte, error) {
		w.mu.Lock()
		w.calls = append(w.calls, string(input))
		w.mu.Unlock()
		out, err := w.function(string(input))
		return []byte(out), err
	}, nil
}

// driver gives the rollout a Starlark module that implements the custom step type com.x.own. The given lines form the body of the step's
// function, and start at line 2 of the module.
func (w *world) driver(lines ...string) {
	w.order.Drivers = []rollout.Driver{{Name: "own.star", Source: "def _own(step, environment, services, version_set, report):\n  " +
		strings.Join(lines, "\n  ") + "\ndef deploy():\n  register('com.x.own', run = _own)\n"}}
}

func (w *world) begin(steps ...string) {
	w.t.Helper()
	w.must(format.Unmarshal([]byte(`{"steps":[`+strings.Join(steps, ",")+`]}`), &w.order.Flow))
	w.notify(w.engine.Begin(w.t.Context(), w.order, spec.Secrets{Token: token}))
}

// notify checks that a user's command succeeded, and then lets the rollout react to the command.
func (w *world) notify(err error) {
	w.t.Helper()
	w.must(err)
	w.must(w.engine.Reconcile(w.t.Context(), id))
}

func (w *world) decide(reply, result string) error {
	return w.engine.Decide(w.t.Context(), id, spec.Decision{Reply: reply, Result: result, Name: "ann", ID: "1"})
}

func (w *world) executions(status asl.Status) []asl.Execution {
	list, err := w.executor.Store.List(w.t.Context(), asl.Query{Status: status})
	w.must(err)
	return list
}

func (w *world) timeline() (s eventlog.Summary, events []eventlog.Event) {
	events, err := w.engine.log().Events(w.t.Context(), id, 0)
	w.must(err)
	s.Add(events...)
	return s, events
}

// ends waits for the rollout to end and checks its result. For a failed rollout, it checks the failure's reason and a substring of its
// message.
func (w *world) ends(how, message string) eventlog.Summary {
	w.t.Helper()
	for _, x := range w.executions(asl.StatusRunning) {
		_, err := w.executor.Wait(w.t.Context(), x.ARN)
		w.must(err)
	}
	s, _ := w.timeline()
	if f := s.Failure; s.Status != how && (s.Status != "FAILED" || !strings.HasSuffix(f.Reason, ".reason."+how) || !strings.Contains(f.Error, message)) {
		w.t.Fatalf("it is %s, %+v; want %s: %s", s.Status, f, how, message)
	}
	if open, _ := w.engine.Runs.Objects.List(w.t.Context(), openPrefix, objectstore.Bounds{}); len(open) > 0 {
		w.t.Error("its secrets are left")
	}
	return s
}

// reported checks that the rollout's callback URL has accepted exactly the event types in want, which are separated by spaces.
func (w *world) reported(want string) {
	w.t.Helper()
	if got := strings.Join(w.receiver.Taken(), " "); got != want {
		w.t.Errorf("the receiver has\n  %s, want\n  %s", got, want)
	}
}
