package remote_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// secretValue returns a request for a run, which includes a value for the app's NoEcho parameter.
func secretValue(command, of runlog.Command) run.Submission {
	return run.Submission{
		Command: command, Of: of, Caller: "ann@laptop",
		Parameters: map[string]map[string]string{"web": {"Secret": password, "Shown": "two"}},
	}
}

func TestADeployThroughTheControlPlane(t *testing.T) {
	w := newWorld(t)
	p := w.as(ann)
	asm := w.synthesized(webApp())

	planned, err := p.Submit(w.ctx, asm, asm.Stacks, secretValue(runlog.CommandPlan, runlog.CommandDeploy))
	if err != nil {
		t.Fatal(err)
	}
	if h, err := p.Wait(w.ctx, planned); err != nil || h.Result != runlog.ResultSucceeded {
		t.Fatalf("the plan run ended as %s: %v, %v", h.Result, h.Diagnostics, err)
	}
	views, err := p.PlanViews(w.ctx, planned)
	if err != nil || len(views) != 1 || len(views[0].Changes) != 2 {
		t.Fatalf("the plan is %+v, %v", views, err)
	}
	sub := secretValue(runlog.CommandDeploy, "")
	sub.PlanRun = planned
	deployed, err := p.Submit(w.ctx, asm, asm.Stacks, sub)
	if err != nil {
		t.Fatal(err)
	}
	h, err := p.Wait(w.ctx, deployed)
	if err != nil || h.Result != runlog.ResultSucceeded || h.Counts.Created != 2 {
		t.Fatalf("the run ended as %s: %v %v, %v", h.Result, h.Failure, h.Diagnostics, err)
	}
	if h.Owner != "ann@laptop as AROAWEB:ann:slipway:"+deployed && h.Owner != "AROAWEB:ann:slipway:"+deployed {
		t.Errorf("its owner is %q", h.Owner)
	}
	// The assets were published from the uploaded archive before the stack was deployed.
	z, err := zip.NewReader(bytes.NewReader(w.published("code.zip")), int64(len(w.published("code.zip"))))
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, f := range z.File {
		names = append(names, f.Name)
	}
	if !slices.Equal(names, []string{"index.js", "lib/a.js"}) || string(w.published("page.html")) != "<html>" {
		t.Errorf("the asset holds %v", names)
	}
	// A caller can't read the state. The outputs come from the result file of the stack's run, and the operations are rebuilt from the
	// events.
	children, err := p.Log().ListRuns(w.ctx, runlog.Filter{Root: deployed})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range children {
		if c.Kind != runlog.KindStack {
			continue
		}
		if out, err := p.Outputs(w.ctx, c.RunID); err != nil || len(out) != 1 || out["Name"] != "two" {
			t.Errorf("the outputs are %v, %v", out, err)
		}
		if out, err := w.as(mallory).Outputs(w.ctx, c.RunID); err != nil || out != nil {
			t.Errorf("somebody else gets the outputs %v, %v", out, err)
		}
		ops, err := p.Log().Ops(w.ctx, c.RunID)
		if err != nil || len(ops) != 2 || ops[0].LogicalID != "Topic" || ops[0].Status != runlog.OpSucceeded || ops[0].PhysicalID == "" || !ops[0].Before.IsZero() {
			t.Errorf("the operations are %+v, %v", ops, err)
		}
	}
	// The plan has uploaded an archive without the assets, and the deploy one with them.
	if n := len(slices.DeleteFunc(w.bucket.Keys(), func(k string) bool { return !strings.HasSuffix(k, ".zip") })); n != 2 {
		t.Errorf("%d archives were uploaded: %v", n, w.bucket.Keys())
	}
	w.checkNoSecret()
	if r, err := w.plane.Sandbox().Show(w.ctx, sandbox.Caller{Account: sandbox.DefaultAccount, Region: sandbox.DefaultRegion}, "AWS::SSM::Parameter", valueID(t, w)); err != nil || r.Properties["Value"] != password {
		t.Errorf("the secret has not arrived: %v, %v", r.Properties["Value"], err)
	}
}

// valueID returns the physical ID of the test app's resource "Value", which is an SSM parameter.
func valueID(t *testing.T, w *world) string {
	t.Helper()
	rec, _, err := w.plane.States().Load(w.ctx, "web-app", sandbox.DefaultRegion)
	if err != nil {
		t.Fatal(err)
	}
	return rec.Resources["Value"].PhysicalID
}

// checkNoSecret checks that the password is not in the uploads, the state bucket or the payloads.
func (w *world) checkNoSecret() {
	w.Helper()
	for _, key := range w.bucket.Keys() {
		body, _ := w.bucket.Body(key)
		if bytes.Contains(body, []byte(password)) {
			w.Errorf("the upload %s holds the secret", key)
		}
	}
	infos, err := w.plane.Engine.Objects.List(w.ctx, "", objectstore.Bounds{})
	if err != nil {
		w.Fatal(err)
	}
	for _, i := range infos {
		obj, err := w.plane.Engine.Objects.Get(w.ctx, i.Key)
		if err != nil {
			w.Fatal(err)
		}
		if bytes.Contains(obj.Body, []byte(password)) {
			w.Errorf("the object %s holds the secret", i.Key)
		}
	}
	for name, input := range w.inputs {
		if strings.Contains(input, password) {
			w.Errorf("the input of %s holds the secret", name)
		}
		if !strings.HasPrefix(input, `{"runId":"`) || len(input) > 500 {
			w.Errorf("the input of %s is more than pointers: %s", name, input)
		}
	}
}

func TestADestroyNeedsNoArchive(t *testing.T) {
	w := newWorld(t)
	p := w.as(ann)
	asm := w.synthesized(webApp())
	for _, command := range []runlog.Command{runlog.CommandDeploy, runlog.CommandDestroy} {
		id, err := p.Submit(w.ctx, asm, asm.Stacks, run.Submission{Command: command})
		if err != nil {
			t.Fatal(err)
		}
		if h := w.header(id); h.Result != runlog.ResultSucceeded {
			t.Fatalf("the %s ended as %s: %v", command, h.Result, h.Diagnostics)
		}
	}
	if left := w.stateKeys(); len(left) != 0 {
		t.Errorf("records are left: %v", left)
	}
}

func TestARollbackIsRequestedByStackName(t *testing.T) {
	w := newWorld(t)
	p := w.as(ann)
	files := webApp()
	files["web.template.json"] = `{"Resources": {
		"First": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "one-name"}},
		"Second": {"Type": "AWS::SQS::Queue", "DependsOn": "First", "Properties": {"QueueName": "one-name"}}}}`
	asm := w.synthesized(files)
	id, err := p.Submit(w.ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy, Options: request.Options{NoRollback: true, DisableValidation: true}})
	if err != nil {
		t.Fatal(err)
	}
	if h := w.header(id); h.Result != runlog.ResultFailed || h.Counts.Created != 1 {
		t.Fatalf("the deploy ended as %s: %+v %v", h.Result, h.Counts, h.Failure)
	}
	named := []*assembly.Stack{{ID: "web-app", Name: "web-app", DisplayName: "web-app", Account: sandbox.DefaultAccount, Region: sandbox.DefaultRegion}}
	sub := run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandRollback}
	planned, err := p.Submit(w.ctx, nil, named, sub)
	if err != nil {
		t.Fatal(err)
	}
	if views, err := p.PlanViews(w.ctx, planned); err != nil || len(views) != 1 || len(views[0].Changes) == 0 {
		t.Errorf("the plan is %+v, %v", views, err)
	}
	id, err = p.Submit(w.ctx, nil, named, run.Submission{Command: runlog.CommandRollback, PlanRun: planned})
	if err != nil {
		t.Fatal(err)
	}
	if h := w.header(id); h.Result != runlog.ResultSucceeded || h.Counts.Deleted != 1 {
		t.Errorf("the rollback ended as %s: %+v %v", h.Result, h.Counts, h.Diagnostics)
	}
}

func TestThePolicyRefusesWithAReason(t *testing.T) {
	w := newWorld(t)
	w.policy(`{"version": 1, "rules": [{"principals": ["AROAWEB:*"], "stacks": ["web-app"], "commands": ["deploy"]}, {"principals": ["AROAHUSH:*"], "stacks": ["*"]}]}`)
	asm := w.synthesized(webApp())
	for _, tt := range []struct {
		who  string
		sub  run.Submission
		want string
	}{
		{mallory, run.Submission{Command: runlog.CommandDeploy}, "no rule of this control plane's policy is for " + mallory},
		{ann, run.Submission{Command: runlog.CommandDestroy}, "allows destroy"},
		{ann, run.Submission{Command: runlog.CommandDeploy, Options: request.Options{Replace: true}}, "option replace"},
	} {
		id, err := w.as(tt.who).Submit(w.ctx, asm, asm.Stacks, tt.sub)
		if err != nil {
			t.Fatal(err)
		}
		w.failed(id, tt.want)
		if h := w.header(id); strings.Contains(h.Diagnostics.Error(), "HUSH") {
			t.Errorf("the refusal tells of others: %v", h.Diagnostics)
		}
	}
	if left := w.stateKeys(); len(left) != 0 {
		t.Errorf("records were written: %v", left)
	}
	w.policy(`{"version": 1, "rule": []}`)
	id, err := w.as(ann).Submit(w.ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy})
	if err != nil {
		t.Fatal(err)
	}
	w.failed(id, "its policy can't be used")
}

func TestAnUploadOfSomebodyElseIsNotARun(t *testing.T) {
	w := newWorld(t)
	asm := w.synthesized(webApp())
	theirs, err := w.as(ann).Submit(w.ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy})
	if err != nil {
		t.Fatal(err)
	}
	before := w.header(theirs)
	start := func(id string, command runlog.Command, key string) {
		t.Helper()
		x := execution.Upload{RunID: id, Command: command, Upload: execution.UploadRef{Key: key}}
		input, err := x.Input()
		if err != nil {
			t.Fatal(err)
		}
		if err := w.StartExecution(w.ctx, x.Name()+"x", input); err != nil { // start an execution under the wrong name
			t.Fatal(err)
		}
		if err := w.StartExecution(w.ctx, x.Name(), input); err != nil {
			t.Fatal(err)
		}
	}
	// Mallory tries to replace Ann's run by uploading a different request with the same run ID. Mallory then tries to start a new run from
	// Ann's uploaded request. Neither may work.
	w.bucket.Store(admission.SubmissionKey(mallory, theirs), []byte(`{"version":1,"runId":"`+theirs+`","command":"destroy","stacks":[{"id":"web","name":"web-app"}],"options":{}}`))
	start(theirs, runlog.CommandDestroy, admission.SubmissionKey(mallory, theirs))
	if after := w.header(theirs); after.Result != before.Result || after.Command != before.Command || after.Owner != before.Owner {
		t.Errorf("the run has become %+v", after)
	}
	other := run.NewRunID(time.Now())
	start(other, runlog.CommandDeploy, admission.SubmissionKey(ann, theirs))
	w.failed(other, "not a submission of this run")
	if len(w.stateKeys()) == 0 {
		t.Error("the stack is gone")
	}
}

func TestARunIsAdmittedOnce(t *testing.T) {
	w := newWorld(t)
	p := w.as(ann)
	asm := w.synthesized(webApp())
	id, err := p.Submit(w.ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy})
	if err != nil {
		t.Fatal(err)
	}
	first := w.header(id)
	// Overwrite the uploaded request, and then repeat the step that admits it. The step must report that it is already done.
	key := admission.SubmissionKey(ann, id)
	w.bucket.Store(key, []byte(`{}`))
	current, err := w.plane.Engine.Admit(w.ctx, run.PlannerInput{Action: run.ActionAdmit, RunID: id, Command: runlog.CommandDeploy, Upload: &execution.UploadRef{Key: key}, Execution: first.Execution})
	if err != nil || current.Kind != step.Done {
		t.Errorf("got %+v, %v; want %s", current, err, step.Done)
	}
	if again := w.header(id); again.Version != first.Version {
		t.Errorf("the header was written again: %+v", again)
	}
}

func TestAnAdmissionResumesAfterACrash(t *testing.T) {
	w := newWorld(t)
	asm := w.synthesized(webApp())
	failing := errors.New("out of order")
	broken := 0
	w.bucket.Fail = func(call, key string) error {
		if call == "GetObject" && strings.HasSuffix(key, ".zip") && broken < 2 {
			broken++
			return failing
		}
		return nil
	}
	id, err := w.as(ann).Submit(w.ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy})
	if err != nil {
		t.Fatal(err)
	}
	if h := w.header(id); h.Result != runlog.ResultSucceeded || broken != 2 {
		t.Errorf("after %d failures it ended as %s: %v", broken, h.Result, h.Diagnostics)
	}
	// If the archive can never be read from the bucket, the run must still be recorded as failed.
	w.bucket.Fail = func(call, key string) error {
		if call == "GetObject" && strings.HasSuffix(key, ".zip") {
			return failing
		}
		return nil
	}
	if id, err = w.as(ann).Submit(w.ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy}); err != nil {
		t.Fatal(err)
	}
	if h, err := w.plane.Wait(w.ctx, id); err != nil || h.Result != runlog.ResultFailed || h.Failure == nil {
		t.Errorf("it ended as %s: %+v, %v", h.Result, h.Failure, err)
	}
}

func TestBadUploadsFailWithAReason(t *testing.T) {
	w := newWorld(t)
	asm := w.synthesized(webApp())
	id, err := w.as(ann).Submit(w.ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy})
	if err != nil {
		t.Fatal(err)
	}
	w.header(id)
	var archive []byte
	var digest string
	for _, key := range w.bucket.Keys() {
		if strings.HasSuffix(key, ".zip") {
			archive, _ = w.bucket.Body(key)
			digest = strings.TrimSuffix(key[strings.LastIndexByte(key, '/')+1:], ".zip")
		}
	}
	submit := func(change func(s *admission.Submission)) string {
		t.Helper()
		s := admission.NewSubmission(run.NewRunID(time.Now()), runlog.CommandDeploy)
		s.Assembly = digest
		s.Stacks = []admission.Stack{{ID: "web"}}
		change(&s)
		body, err := s.Encode()
		if err != nil {
			t.Fatal(err)
		}
		w.bucket.Store(admission.SubmissionKey(ann, s.RunID), body)
		x := execution.Upload{RunID: s.RunID, Command: runlog.CommandDeploy, Upload: execution.UploadRef{Key: admission.SubmissionKey(ann, s.RunID)}}
		input, err := x.Input()
		if err != nil {
			t.Fatal(err)
		}
		if err := w.StartExecution(w.ctx, x.Name(), input); err != nil {
			t.Fatal(err)
		}
		return s.RunID
	}
	other := strings.Repeat("a", 64)
	w.bucket.Store(admission.ArchiveKey(ann, other), archive)
	slip := strings.Repeat("b", 64)
	w.bucket.Store(admission.ArchiveKey(ann, slip), zipped(t, map[string]string{"manifest.json": "{}", "../evil": "x"}))
	plain := strings.Repeat("c", 64)
	w.bucket.Store(admission.ArchiveKey(ann, plain), zipped(t, webApp()))
	for _, tt := range []struct {
		want   string
		change func(s *admission.Submission)
	}{
		{"its digest is " + digest, func(s *admission.Submission) { s.Assembly = other }},
		{`entry "../evil" leads out`, func(s *admission.Submission) { s.Assembly = slip }},
		{"it has no index", func(s *admission.Submission) { s.Assembly = plain }},
		{"the upload is gone", func(s *admission.Submission) { s.Assembly = strings.Repeat("d", 64) }},
		{"has no assembly", func(s *admission.Submission) { s.Assembly = "../" + strings.Repeat("d", 61) }},
		{"it lacks api", func(s *admission.Submission) { s.Stacks = append(s.Stacks, admission.Stack{ID: "api"}) }},
		{"names no stack", func(s *admission.Submission) { s.Stacks = nil }},
		{"version is 7", func(s *admission.Submission) { s.Version = 7 }},
		{"for another run", func(s *admission.Submission) { s.Command = runlog.CommandDestroy }},
		{"in plaintext", func(s *admission.Submission) {
			s.Parameters = map[string]map[string]string{"web": {"Secret": "x"}}
		}},
		{"sealed with another key", func(s *admission.Submission) { s.Sealed = make([]byte, 60) }},
	} {
		w.failed(submit(tt.change), tt.want)
	}
	if id := submit(func(*admission.Submission) {}); w.header(id).Result != runlog.ResultSucceeded {
		t.Errorf("a good one ended as %v", w.header(id).Diagnostics)
	}
}

func TestInvalidStacksAreRefused(t *testing.T) {
	w := newWorld(t)
	asm := w.synthesized(webApp())
	for _, change := range []func(*assembly.Stack){
		func(s *assembly.Stack) { s.Name = "web/../other" },
		func(s *assembly.Stack) { s.Account = "me" },
		func(s *assembly.Stack) { s.Region = "eu-west-1/deployments" },
	} {
		s := *asm.Stacks[0]
		change(&s)
		id, err := w.as(ann).Submit(w.ctx, nil, []*assembly.Stack{&s}, run.Submission{Command: runlog.CommandDestroy})
		if err != nil {
			t.Fatal(err)
		}
		w.failed(id, "names an invalid stack")
	}
}

func TestImagesThatCannotBeBuiltAreRefusedBeforeTheDeployIsSubmitted(t *testing.T) {
	w := newWorld(t)
	files := webApp()
	files["web.assets.json"] = `{"version": "48.0.0", "dockerImages": {"i": {"source": {"directory": "asset.code"}, "destinations": {"d": {"repositoryName": "r", "imageTag": "t"}}}}}`
	asm := w.synthesized(files)
	_, err := w.as(ann).Submit(w.ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy})
	if err == nil || !strings.Contains(err.Error(), "container image") {
		t.Errorf("got %v, want a refusal of the image", err)
	}
	for _, key := range w.bucket.Keys() { // Only the plan that looks for the image may have been sent.
		if body, _ := w.bucket.Body(key); strings.Contains(key, "/submissions/") && !strings.Contains(string(body), `"command":"plan"`) {
			t.Errorf("%s was submitted", body)
		}
	}
	// The control plane also rejects a caller who bypasses the command line.
	x := inboxExecution(w, "web", "app.zip", zipped(t, files))
	w.policy(`{"version": 1, "rules": [{"inboxes": ["web"], "stacks": ["*"]}]}`)
	w.startUpload(x)
	w.failed(x.RunID, "container image")
}

func TestCancel(t *testing.T) {
	w := newWorld(t)
	asm := w.synthesized(webApp())
	id, err := w.as(ann).Submit(w.ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy})
	if err != nil {
		t.Fatal(err)
	}
	if err := w.as(ann).Cancel(w.ctx, id, "ann@laptop"); !errors.Is(err, run.ErrEnded) {
		t.Errorf("cancelling a run that has ended: %v", err)
	}
	if err := w.as(ann).Cancel(w.ctx, run.NewRunID(time.Now()), "ann@laptop"); err == nil || !strings.Contains(err.Error(), "there is no run") {
		t.Errorf("cancelling what is not there: %v", err)
	}
	w.policy(`{"version": 1, "rules": [{"principals": ["` + mallory + `"], "stacks": ["other"]}, {"principals": ["` + ann + `"], "stacks": ["web-app"]}]}`)
	// This run has not started yet.
	fresh := request.Request{Version: request.Version, RunID: run.NewRunID(time.Now()), Command: runlog.CommandDeploy, Stacks: []request.Stack{{
		StackRef: addrs.StackRef{Account: sandbox.DefaultAccount, Region: sandbox.DefaultRegion, Name: "web-app"},
	}}}
	if _, err := w.plane.Engine.Submit(w.ctx, fresh); err != nil {
		t.Fatal(err)
	}
	if err := w.as(mallory).Cancel(w.ctx, fresh.RunID, "mallory"); err == nil || !strings.Contains(err.Error(), "there is no run") {
		t.Errorf("somebody without a rule: %v", err)
	}
	if err := w.as(ann).Cancel(w.ctx, fresh.RunID, "ann@laptop"); err != nil {
		t.Fatal(err)
	}
	h, err := w.plane.Log().Header(w.ctx, fresh.RunID)
	if err != nil {
		t.Fatal(err)
	}
	if c, err := w.plane.Engine.Cancellation(w.ctx, h); err != nil || c == nil || c.By != "ann@laptop as "+ann {
		t.Errorf("it was cancelled by %+v, %v", c, err)
	}
}

func TestAccessToTheStateSuggestsDirect(t *testing.T) {
	w := newWorld(t)
	_, err := w.as(ann).States().List(w.ctx)
	var diags diag.Diagnostics
	if !errors.As(err, &diags) || !strings.Contains(diags[0].Next, "--direct") {
		t.Errorf("got %v, want a diagnostic that suggests --direct", err)
	}
	if _, err := w.as(ann).States().ForceUnlock(w.ctx, "web-app", "eu-west-1"); err == nil || errors.Is(err, objectstore.ErrNotFound) {
		t.Errorf("got %v, want an error other than ErrNotFound", err)
	}
}

func TestASecretInTheAssemblyIsNotUploaded(t *testing.T) {
	w := newWorld(t)
	files := webApp()
	stack := webStack()
	stack.Parameters = map[string]string{"Secret": password}
	files["manifest.json"] = testfiles.Manifest(stack)
	asm := w.synthesized(files)
	if _, err := w.as(ann).Submit(w.ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy}); err == nil || !strings.Contains(err.Error(), "parameter Secret") {
		t.Errorf("got %v, want an error containing %q", err, "parameter Secret")
	}
	if len(w.bucket.Keys()) != 0 {
		t.Errorf("uploaded: %v", w.bucket.Keys())
	}
}

func TestUnselectedStacksAreNotDeployed(t *testing.T) {
	w := newWorld(t)
	files := maps.Clone(webApp())
	files["manifest.json"] = testfiles.Manifest(webStack(), testfiles.Stack{ID: "api", Template: "web.template.json"})
	asm := w.synthesized(files)
	var only []*assembly.Stack
	for _, s := range asm.Stacks {
		if s.Name == "api" {
			only = append(only, s)
		}
	}
	id, err := w.as(ann).Submit(w.ctx, asm, only, run.Submission{Command: runlog.CommandDeploy})
	if err != nil {
		t.Fatal(err)
	}
	if h := w.header(id); h.Result != runlog.ResultSucceeded {
		t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, h.Diagnostics)
	}
	for _, key := range w.stateKeys() {
		if strings.Contains(key, "web-app") {
			t.Errorf("there is %s", key)
		}
	}
}
