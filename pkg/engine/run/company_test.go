package run_test

import (
	"archive/zip"
	"bytes"
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sfn"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/trigger"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload/uploadtest"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/remote"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

const (
	ann       = "AROADEV:ann"
	bob       = "AROADEV:bob"
	olivia    = "AROAOPS:olivia"
	mallory   = "AIDAMALLORY"
	uploads   = "uploads"
	lambdaLag = 150 * time.Millisecond
)

// company is a control plane in virtual time that several callers share. It has admission, a trigger, a queue, and a Lambda
// concurrency that its functions can exhaust.
type company struct {
	*hosted
	bucket   *uploadtest.Bucket
	capacity chan struct{}
	// throttles counts the invocations that found no free capacity.
	throttles atomic.Int64
	sequencer atomic.Int64
}

func inCompany(t *testing.T, concurrency int, policy string, test func(c *company)) {
	t.Helper()
	onControlPlane(t, func(h *hosted) {
		c := &company{hosted: h, bucket: &uploadtest.Bucket{Owner: account}, capacity: make(chan struct{}, concurrency)}
		e := h.engine
		h.x.Functions, e.States.Account = c, account
		e.Vault = h.guard().Vault(&secret.Vault{Objects: h.objects, Sealer: &secret.KeyFile{Path: filepath.Join(h.TempDir(), "key")}})
		reports := &admission.Reports{API: c.bucket, Bucket: uploads, Account: account}
		desk := &admission.Desk{Engine: e, Bucket: c.bucket, Name: uploads, Account: account, Region: region, Reports: reports}
		e.Admission, e.Queries, e.Reports, e.TaskReports = desk, desk, reports, reports
		e.Plane, e.Limit = hostedMachines+"run", descriptor.Descriptor{AccountConcurrency: concurrency}.Limit()
		e.Start, e.Ending = c.StartExecution, c.ending
		c.setPolicy(policy)
		test(c)
	})
}

// Invoke implements asl.Functions.
func (c *company) Invoke(ctx context.Context, function string, payload []byte) ([]byte, error) {
	select {
	case c.capacity <- struct{}{}:
		defer func() { <-c.capacity }()
	default:
		c.throttles.Add(1)
		return nil, &asl.FunctionError{Type: "Lambda.TooManyRequestsException", Message: "Rate Exceeded."}
	}
	time.Sleep(lambdaLag)
	return c.hosted.Invoke(ctx, function, payload)
}

// StartExecution implements remote.Starter.
func (c *company) StartExecution(ctx context.Context, name string, input []byte) error {
	_, err := c.Running(ctx, name, input)
	return err
}

// Running implements remote.Starter.
func (c *company) Running(ctx context.Context, name string, input []byte) (bool, error) {
	_, err := c.x.Start(ctx, hostedMachines+"run", name, input)
	if asl.IsExecutionAlreadyExists(err) {
		return false, nil
	}
	return err == nil, err
}

func (c *company) ending(ctx context.Context, name string) (*run.Refusal, error) {
	if x, err := c.x.Describe(ctx, hostedExecutions+name); err == nil && x.Status != asl.StatusRunning && x.Status != asl.StatusSucceeded {
		return &run.Refusal{Error: cmp.Or(x.Error, string(x.Status)), Cause: x.Cause}, nil
	}
	return nil, nil
}

func (c *company) setPolicy(policy string) {
	c.Helper()
	must(admission.ParsePolicy([]byte(policy)))(c)
	must(c.objects.Put(c.Context(), layout.PolicyKey, []byte(policy), objectstore.Condition{}))(c)
}

// as returns the control plane as a caller's command line sees it.
func (c *company) as(who string) *remote.Plane {
	return &remote.Plane{
		Account: account, Region: region, Who: who, Clock: clock.Real{}, Runs: c.log, Start: c, Reports: c.bucket,
		Uploads: &upload.Client{API: c.bucket, Bucket: uploads, Owner: account},
	}
}

// filesOf returns the cloud assembly of some templates, by the names of their stacks.
func filesOf(templates map[string]object) map[string][]byte {
	files := map[string][]byte{}
	var stacks []testfiles.Stack
	for _, name := range slices.Sorted(maps.Keys(templates)) {
		files[name+".json"] = encoded(templates[name])
		stacks = append(stacks, testfiles.Stack{ID: name})
	}
	files["manifest.json"] = []byte(testfiles.Manifest(stacks...))
	return files
}

func (c *company) synthesize(templates map[string]object) *assembly.Assembly {
	return c.assemblyOf(filesOf(templates))
}

func (c *company) assemblyOf(files map[string][]byte) *assembly.Assembly {
	dir := c.TempDir()
	for name, body := range files {
		equal(c, nil, os.WriteFile(filepath.Join(dir, name), body, 0o600), "writing the assembly: %v")
	}
	return must(assembly.Read(dir))(c)
}

// request submits a command for one stack, and returns its run's ID. template is nil for a command that needs none.
func (c *company) request(who, stack string, template object, sub run.Submission) string {
	c.Helper()
	if template == nil {
		return must(c.as(who).Submit(c.Context(), nil, []*assembly.Stack{{ID: stack, Name: stack}}, sub))(c)
	}
	asm := c.synthesize(map[string]object{stack: template})
	return must(c.as(who).Submit(c.Context(), asm, asm.Stacks, sub))(c)
}

func (c *company) requestDeploy(who, stack string, template object) string {
	c.Helper()
	return c.request(who, stack, template, run.Submission{Command: runlog.CommandDeploy})
}

func taskOf(command runlog.Command, input any) run.Submission {
	return run.Submission{Command: command, Options: request.Options{Task: &request.Task{Input: encoded(input)}}}
}

// outcome waits for the end of a run.
func (c *company) outcome(runID string) runlog.Header {
	c.Helper()
	return c.until(runID, func(h runlog.Header) bool { return h.Status == runlog.StatusClosed })
}

// waiting waits until a run waits for its approval or in the queue.
func (c *company) waiting(runID string) runlog.Header {
	c.Helper()
	h := c.until(runID, func(h runlog.Header) bool { return h.Waiting != nil || h.Status != runlog.StatusNew })
	if h.Waiting == nil {
		c.Fatalf("run %s does not wait: it is %s %s: %v", runID, h.Status, h.Result, h.Diagnostics)
	}
	return h
}

func (c *company) until(runID string, reached func(runlog.Header) bool) runlog.Header {
	c.Helper()
	for began := time.Now(); time.Since(began) < 200*time.Hour; time.Sleep(max(time.Second, time.Since(began)/100)) {
		if h, err := c.log.Header(c.Context(), runID); err == nil && reached(h) {
			return h
		}
	}
	c.Fatalf("run %s is stuck: %+v", runID, c.header(runID))
	return runlog.Header{}
}

func (c *company) succeeds(runID string) runlog.Header {
	c.Helper()
	h := c.outcome(runID)
	if h.Result != runlog.ResultSucceeded {
		c.Fatalf("run %s has ended as %s: %+v %v", runID, h.Result, h.Failure, h.Diagnostics)
	}
	return h
}

func (c *company) fails(runID, reason string) runlog.Header {
	c.Helper()
	h := c.outcome(runID)
	if told := fmt.Sprintf("%+v %v", h.Failure, h.Diagnostics); h.Result != runlog.ResultFailed || !strings.Contains(told, reason) {
		c.Errorf("run %s has ended as %s with %s, and should have failed with %q", runID, h.Result, told, reason)
	}
	return h
}

// stateOf returns a stack's state as it is stored, or "" if it has none.
func (c *company) stateOf(stack string) string {
	obj, _ := c.objects.Get(c.Context(), "cdkd/"+stack+"/"+region+"/state.json")
	return string(obj.Body)
}

// triggered starts the trigger's executions.
type triggered func(ctx context.Context, name string, input []byte) error

func (start triggered) StartExecution(ctx context.Context, in *sfn.StartExecutionInput, _ ...func(*sfn.Options)) (*sfn.StartExecutionOutput, error) {
	return &sfn.StartExecutionOutput{}, start(ctx, *in.Name, []byte(*in.Input))
}

// drop puts an archive into an inbox, has the trigger start it, and returns its run's ID.
func (c *company) drop(key string, templates map[string]object, start triggered) string {
	c.Helper()
	var archive bytes.Buffer
	z := zip.NewWriter(&archive)
	for name, body := range filesOf(templates) {
		must(must(z.Create(name))(c).Write(body))(c)
	}
	equal(c, nil, z.Close(), "closing the archive: %v")
	event := trigger.Event{Time: time.Now()}
	event.Detail.Bucket.Name, event.Detail.Requester, event.Detail.RequestID = uploads, account, "N4N7GDK58NMKJ12R"
	o := &event.Detail.Object
	o.Key, o.VersionID, o.Size, o.Sequencer = key, c.bucket.Store(key, archive.Bytes()), 1, fmt.Sprintf("%X", 14+c.sequencer.Add(1))
	t := &trigger.Trigger{
		Objects: c.bucket, Executions: start, Notices: c.objects, Bucket: uploads, Account: account, Machine: c.engine.Plane,
		Clock: clock.Real{}, Logger: slog.New(slog.DiscardHandler),
	}
	return must(t.Handle(c.Context(), encoded(event)))(c).RunID
}

func (c *company) review(who, runID, verdict string) (approval.Request, error) {
	return c.as(who).Capabilities().Queries.Review(c.Context(), runID, "someone@laptop", approval.Decision{Verdict: verdict, Comment: "seen"})
}
