//go:build emulators

package endtoend

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sfn"

	"github.com/slipway-cdk/slipway/internal/emulators"
	"github.com/slipway-cdk/slipway/internal/emulators/bridge"
	"github.com/slipway-cdk/slipway/internal/testsupport/calls"
	"github.com/slipway-cdk/slipway/internal/testsupport/emulated"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/controlplane"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/submit"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/remote"
	install "github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The variables that run.sh sets for this suite.
const (
	// bridgeVariable is the bridge's address.
	bridgeVariable = "SLIPWAY_TEST_BRIDGE"
	// programVariable is the path of the CLI binary.
	programVariable = "SLIPWAY_TEST_PROGRAM"
	// planeVariable is the path of the cloud assembly that installs the control plane. Its Lambda functions are built for this machine.
	planeVariable = "SLIPWAY_TEST_PLANE"
	// guestbookVariable is the path of the built guestbook app.
	guestbookVariable = "SLIPWAY_TEST_GUESTBOOK"
	// ordersVariable is the directory whose node_modules has the packages of examples/orders.
	ordersVariable = "SLIPWAY_TEST_ORDERS"
)

const (
	account = "000000000000" // MiniStack's default account
	region  = "us-east-1"
)

// runTimeout is how long a run may take on a busy machine.
const runTimeout = 8 * time.Minute

// world is a test fixture that gives access to a control plane on the emulator.
type world struct {
	*testing.T
	cfg        aws.Config
	descriptor descriptor.Descriptor
	// plane gives the tests direct access to the control plane's engine, with full permissions. They use it to read state.
	plane    *controlplane.Plane
	machines *sfn.Client
	// caller is the client through which users submit runs to the control plane. If it is nil, the fixture bypasses it: it creates each run
	// directly, and starts the Step Functions execution itself.
	caller *remote.Plane
	prefix string
}

// name returns the full name of a control plane component, such as "planner".
func (w *world) name(part string) string { return w.prefix + "-" + part }

// policy returns an admission policy that lets every caller do everything, and allows deploys from one inbox. Both rules use the execution
// role that bootstrap created.
func policy(d descriptor.Descriptor, plane string) []byte {
	roles := `"roles":[{"arn":"arn:aws:iam::` + d.Account + `:role/` + install.RoleName(plane, d.Region) + `"}]`
	return []byte(`{"version":1,"rules":[
		{"principals":["*"],"stacks":["*"],"commands":["deploy","destroy","rollback","plan","cancel","approve","drift"],"options":["*"],
			"functions":["*"],"origins":["http://127.0.0.1:*"],` + roles + `},
		{"inboxes":["web"],"stacks":["*"],"commands":["deploy"],` + roles + `}]}`)
}

// deployed is the control plane that the tests of this process share.
var deployed struct {
	once       sync.Once
	prefix     string
	descriptor descriptor.Descriptor
	err        error
}

// skipWithoutFunctions skips a test on an emulator that can't run Lambda functions.
func skipWithoutFunctions(t *testing.T) {
	t.Helper()
	emulated.Require(t, emulated.MiniStack, "it needs Docker to run functions")
}

// newWorld installs the control plane, once per test process.
func newWorld(t *testing.T) *world {
	t.Helper()
	skipWithoutFunctions(t)
	cfg := emulators.Config(t)
	deployed.once.Do(func() {
		deployed.prefix = "t" + randomHex(4)
		deployed.descriptor, deployed.err = bootstrap(t, cfg, deployed.prefix, "--parameter", "NotificationTopicArn="+notificationTopic(t, cfg, deployed.prefix))
	})
	if deployed.err != nil {
		t.Fatalf("installing the control plane: %v", deployed.err)
	}
	w := attachWorld(t, cfg, deployed.descriptor, deployed.prefix)
	w.admit()
	recordedCalls.mu.Lock()
	if recordedCalls.policies == nil {
		recordedCalls.policies, recordedCalls.calls = w.policies(), map[string]calls.Recorded{}
	}
	recordedCalls.mu.Unlock()
	t.Cleanup(w.checkCallsAgainstPolicies)
	return w
}

// admit stores the tests' admission policy in the control plane.
func (w *world) admit() {
	w.Helper()
	w.setPolicy(string(policy(w.descriptor, w.prefix)))
}

func (w *world) setPolicy(text string) {
	w.Helper()
	if _, err := w.plane.Engine.Objects.Put(w.Context(), layout.PolicyKey, []byte(text), objectstore.Condition{}); err != nil {
		w.Fatal(err)
	}
}

// attachWorld returns a test fixture for a control plane that is already installed.
func attachWorld(t *testing.T, cfg aws.Config, d descriptor.Descriptor, prefix string) *world {
	t.Helper()
	values := map[string]string{
		controlplane.StateBucketVariable: d.StateBucket, controlplane.TableNameVariable: d.Table,
		controlplane.RunStateMachineVariable: d.StateMachine, controlplane.VaultKeyVariable: d.VaultKey,
	}
	env, err := controlplane.ReadEnvironment(func(name string) string { return values[name] })
	if err != nil {
		t.Fatal(err)
	}
	return &world{
		T: t, cfg: cfg, descriptor: d, plane: controlplane.New(cfg, env, nil), machines: sfn.NewFromConfig(cfg),
		caller: remote.Connect(cfg, d, "AIDACKCEVSQ6C2EXAMPLE"), prefix: prefix,
	}
}

func requireEnv(t *testing.T, variable string) string {
	t.Helper()
	v := os.Getenv(variable)
	if v == "" {
		t.Fatalf("%s is not set: run internal/emulators/run.sh", variable)
	}
	return v
}

func randomHex(n int) string {
	b := make([]byte, n)
	_, _ = rand.Read(b) // never fails
	return hex.EncodeToString(b)
}

// submit uploads a request for a run and starts its Step Functions execution, as a user of the control plane does. It returns the new run's
// header (its status record).
func (w *world) submit(asm *assembly.Assembly, sub run.Submission) runlog.Header {
	w.Helper()
	ctx := w.Context()
	sub.Caller = "me@host"
	if sub.Command == runlog.CommandDeploy {
		sub.Options.AllowChange = []string{"stateful=**"} // These tests are not about consent.
	}
	if w.caller != nil {
		id, err := w.caller.Submit(ctx, asm, asm.Stacks, sub)
		if err != nil {
			w.Fatal(err)
		}
		h, err := w.plane.Engine.Log.Header(ctx, id)
		if err != nil {
			w.Fatal(err)
		}
		return h
	}
	desk := submit.Desk{Engine: w.plane.Engine, Account: w.descriptor.Account, Region: region}
	req, err := desk.Prepare(ctx, asm, asm.Stacks, sub)
	if err != nil {
		w.Fatal(err)
	}
	h, err := w.plane.Engine.Submit(ctx, req)
	if err != nil {
		w.Fatal(err)
	}
	_, err = w.machines.StartExecution(ctx, &sfn.StartExecutionInput{
		StateMachineArn: &w.descriptor.StateMachine, Name: &h.Execution, Input: aws.String(`{"runId":"` + h.RunID + `"}`),
	})
	if err != nil {
		w.Fatal(err)
	}
	return h
}

// wait waits until a run has ended, and returns its header (its status record).
func (w *world) wait(runID string) runlog.Header {
	w.Helper()
	var h runlog.Header
	w.until("run "+runID+" is closed", func(ctx context.Context) (bool, error) {
		var err error
		h, err = w.plane.Engine.Log.Header(ctx, runID)
		return h.Status == runlog.StatusClosed, err
	})
	return h
}

// until polls the given function until it returns true.
func (w *world) until(what string, ask func(context.Context) (bool, error)) {
	w.Helper()
	ctx, cancel := context.WithTimeout(w.Context(), runTimeout)
	defer cancel()
	for {
		ok, err := ask(ctx)
		if err != nil {
			w.Fatalf("waiting until %s: %v", what, err)
		}
		if ok {
			return
		}
		if err := (clock.Real{}).Sleep(ctx, 100*time.Millisecond); err != nil {
			w.Fatalf("waiting until %s: %v", what, err)
		}
	}
}

// run runs a command and checks its result.
func (w *world) run(asm *assembly.Assembly, sub run.Submission, want runlog.Result) runlog.Header {
	w.Helper()
	h := w.wait(w.submit(asm, sub).RunID)
	if h.Result != want {
		logRuns(w.T, w.plane.Engine.Log, h.RunID)
		w.Fatalf("%s ended as %s, want %s", sub.Command, h.Result, want)
	}
	return h
}

func (w *world) runs(root string) []runlog.Header {
	w.Helper()
	list, err := w.plane.Engine.Log.ListRuns(w.Context(), runlog.Filter{Root: root})
	if err != nil {
		w.Fatal(err)
	}
	return list
}

// logRuns writes the logs of a run and of its stacks' runs to the test log.
func logRuns(t *testing.T, log runlog.Store, root string) {
	t.Helper()
	list, err := log.ListRuns(t.Context(), runlog.Filter{Root: root})
	if err != nil {
		t.Error(err)
	}
	for _, h := range list {
		t.Logf("run %s of %q: %s %s %+v %+v", h.RunID, h.Stack.Name, h.Status, h.Result, h.Counts, h.Failure)
		for _, d := range h.Diagnostics {
			t.Log("  ", d.Error())
		}
		events, err := log.Events(t.Context(), h.RunID, "")
		if err != nil {
			t.Error(err)
		}
		for _, ev := range events {
			if ev.Error != nil {
				t.Logf("   %s %s %s: %s %s", ev.LogicalID, ev.ResourceType, ev.Action, ev.Error.Code, ev.Error.Message)
			}
		}
	}
}

// bridgeLog returns the Lambda invocations and their AWS calls, as recorded by the local Lambda runtime (package bridge).
func (w *world) bridgeLog() bridge.Book {
	w.Helper()
	var b bridge.Book
	w.bridgeRequest(http.MethodGet, "/bridge/book", &b)
	return b
}

// checkAndResetCalls checks the recorded calls against the policies, and then clears the recording.
func (w *world) checkAndResetCalls() {
	w.Helper()
	w.checkCallsAgainstPolicies()
	w.bridgeRequest(http.MethodDelete, "/bridge/book", nil)
}

func (w *world) bridgeRequest(method, path string, into any) {
	w.Helper()
	// Ignore the cancellation of the test's context, because this method is also called after the test has ended.
	r, err := http.NewRequestWithContext(context.WithoutCancel(w.Context()), method, requireEnv(w.T, bridgeVariable)+path, nil)
	if err != nil {
		w.Fatal(err)
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		w.Fatal(err)
	}
	defer response.Body.Close()
	if into == nil {
		return
	}
	if err := json.NewDecoder(response.Body).Decode(into); err != nil {
		w.Fatal(err)
	}
}
