package remote_test

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sfn"
	"github.com/aws/aws-sdk-go-v2/service/sfn/types"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/controlplane/trigger"
	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/inboxnotice"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// inboxExecution puts an archive into an inbox, an S3 prefix where each upload starts a deploy. It returns the input of the execution that
// the upload should start.
func inboxExecution(w *world, name, file string, body []byte) execution.Upload {
	w.Helper()
	key := "inbox/" + name + "/" + file
	return storeInboxNotice(w, execution.UploadRef{Key: key, Version: w.bucket.Store(key, body)})
}

// storeInboxNotice simulates the trigger that reacts to an upload to an inbox (an S3 prefix where each upload starts a deploy). It stores
// the trigger's record of the upload, and returns the input of the execution to start.
func storeInboxNotice(w *world, ref execution.UploadRef) execution.Upload {
	w.Helper()
	x := execution.Upload{RunID: run.NewRunID(time.Now()), Command: runlog.CommandDeploy, Upload: ref}
	if err := inboxnotice.Write(w.ctx, w.plane.Engine.Objects, inboxnotice.Notice{Execution: x}); err != nil {
		w.Fatal(err)
	}
	return x
}

func (w *world) startUpload(x execution.Upload) {
	w.Helper()
	input, err := x.Input()
	if err != nil {
		w.Fatal(err)
	}
	if err := w.StartExecution(w.ctx, x.Name(), input); err != nil {
		w.Fatal(err)
	}
}

// stepFunctions is a fake Step Functions client, with which the inbox trigger starts executions.
type stepFunctions struct{ w *world }

func (s stepFunctions) StartExecution(ctx context.Context, in *sfn.StartExecutionInput, _ ...func(*sfn.Options)) (*sfn.StartExecutionOutput, error) {
	if _, again := s.w.inputs[*in.Name]; again {
		return nil, &types.ExecutionAlreadyExists{} // the earlier execution has already ended
	}
	return &sfn.StartExecutionOutput{}, s.w.StartExecution(ctx, *in.Name, []byte(*in.Input))
}

func TestAPlainArchiveInAnInboxIsDeployedOnceDespiteDuplicateEvents(t *testing.T) {
	w := newWorld(t)
	w.policy(`{"version": 1, "rules": [{"inboxes": ["web"], "stacks": ["web-*"], "commands": ["deploy"]}]}`)
	files := webApp()
	files["slipway.json"] = `{"version": 1, "stacks": ["web"], "options": {"concurrency": 5}, "parameters": {"web": {"Shown": "three"}}}`
	key := "inbox/web/app.zip"
	version := w.bucket.Store(key, zipped(t, files))
	w.bucket.Store(key, []byte("a later version, with a notice of its own"))
	tr := &trigger.Trigger{
		Objects: w.bucket, Executions: stepFunctions{w}, Notices: w.plane.Engine.Objects, Bucket: "uploads", Account: sandbox.DefaultAccount,
		Machine: "arn:aws:states:eu-west-1:111122223333:stateMachine:slipway-run", Clock: clocktest.NewFake(time.Date(2026, 11, 29, 21, 0, 0, 0, time.UTC)), Logger: w.quiet(),
	}
	var e trigger.Event
	e.Time = time.Date(2026, 11, 29, 21, 0, 0, 0, time.UTC)
	e.Detail.Bucket.Name = "uploads"
	e.Detail.Object.Key = key
	e.Detail.Object.VersionID = version
	e.Detail.Object.Size = 10
	var ids []string
	for i := range 3 {
		e.ID = strings.Repeat("x", i) // each delivery of the event may have a different ID
		started, err := tr.Handle(w.ctx, toJSON(t, e))
		if err != nil {
			t.Fatal(err)
		}
		ids = append(ids, started.RunID)
	}
	if ids[0] != ids[1] || ids[1] != ids[2] {
		t.Fatalf("the runs are %v", ids)
	}
	h := w.header(ids[0])
	if h.Result != runlog.ResultSucceeded || h.Counts.Created != 2 {
		t.Fatalf("it ended as %s: %v", h.Result, h.Diagnostics)
	}
	roots, err := w.plane.Log().ListRuns(w.ctx, runlog.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	n := 0
	for _, r := range roots {
		if r.Kind == runlog.KindDeployment {
			n++
		}
	}
	if n != 1 {
		t.Errorf("there are %d deployments", n)
	}
	if string(w.published("page.html")) != "<html>" {
		t.Error("the asset was not published")
	}
	rec, _, err := w.plane.States().Load(w.ctx, "web-app", sandbox.DefaultRegion)
	if err != nil || rec.Outputs["Name"] != "three" {
		t.Errorf("the outputs are %v, %v", rec.Outputs, err)
	}
}

func TestAnInboxSelectsAndExcludesAStageByItsName(t *testing.T) {
	for selection, want := range map[string][]string{
		`["Dev"]`:         {"Dev-Api", "Dev-Data"},
		`["**", "!Prod"]`: {"Dev-Api", "Dev-Data"},
		`["Prod/Api"]`:    {"Prod-Api"},
	} {
		t.Run(selection, func(t *testing.T) {
			w := newWorld(t)
			w.policy(`{"version": 1, "rules": [{"inboxes": ["web"], "stacks": ["*"], "commands": ["deploy"]}]}`)
			x := inboxExecution(w, "web", "app.zip", stagedArchive(t, selection))

			w.startUpload(x)

			h := w.header(x.RunID)
			if h.Result != runlog.ResultSucceeded {
				t.Fatalf("it ended as %s: %v", h.Result, h.Diagnostics)
			}
			got := collections.Map(h.Audit.Stacks, func(s runlog.AuditedStack) string { return s.Name })
			slices.Sort(got)
			if !slices.Equal(got, want) {
				t.Errorf("it has deployed %v, want %v", got, want)
			}
		})
	}
}

func TestAnUploadMustNameSeveralStages(t *testing.T) {
	for _, selection := range []string{`[]`, `["*"]`} {
		w := newWorld(t)
		w.policy(`{"version": 1, "rules": [{"inboxes": ["web"], "stacks": ["*"], "commands": ["deploy"]}]}`)
		x := inboxExecution(w, "web", "app.zip", stagedArchive(t, selection))

		w.startUpload(x)

		found := w.header(x.RunID).Diagnostics
		if len(found) != 1 || !strings.Contains(found[0].Next, `"stacks": ["**"]`) {
			t.Errorf("an upload with the stacks %s has the diagnostics %v, want the advice to name them", selection, found)
		}
	}
}

func TestNobodyIsAdmittedWithoutAPolicy(t *testing.T) {
	w := newWorld(t)
	if err := w.plane.Engine.Objects.Delete(w.ctx, layout.PolicyKey, objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}
	x := inboxExecution(w, "web", "app.zip", zipped(t, webApp()))

	w.startUpload(x)

	if found := w.header(x.RunID).Diagnostics; len(found) != 1 || found[0].Code != "admission_policy_missing" {
		t.Errorf("the diagnostics are %v, want admission_policy_missing", found)
	}
}

// stagedArchive returns an archive with the Stages Dev and Prod, whose options select some stacks.
func stagedArchive(t *testing.T, selection string) []byte {
	const template = `{"Resources": {"Jobs": {"Type": "AWS::SQS::Queue"}}}`
	dir := testfiles.Dir(t, map[string]string{"slipway.json": `{"version": 1, "options": {}, "stacks": ` + selection + `}`})
	stacks := []testfiles.Stack{{ID: "Api"}, {ID: "Data"}}
	testfiles.WriteStages(t, dir, map[string][]testfiles.Stack{"Dev": stacks, "Prod": stacks},
		map[string]string{"Dev-Api": template, "Dev-Data": template, "Prod-Api": template, "Prod-Data": template})

	var body bytes.Buffer
	archive := zip.NewWriter(&body)
	if err := errors.Join(archive.AddFS(os.DirFS(dir)), archive.Close()); err != nil {
		t.Fatal(err)
	}
	return body.Bytes()
}

func TestBadArchivesInAnInboxFailWithAReason(t *testing.T) {
	w := newWorld(t)
	w.policy(`{"version": 1, "rules": [{"inboxes": ["web"], "stacks": ["web-*"], "roles": ["arn:aws:iam::` + sandbox.DefaultAccount + `:role/web"]}]}`)
	with := func(change func(map[string]string)) []byte {
		files := webApp()
		change(files)
		return zipped(t, files)
	}
	for _, tt := range []struct {
		name, want string
		inbox      string
		body       []byte
	}{
		{"no archive", "not a zip archive", "web", []byte("hello")},
		{"zip slip", `"../../evil" leads out`, "web", with(func(f map[string]string) { f["../../evil"] = "x" })},
		{"no assembly", "no cloud assembly", "web", zipped(t, map[string]string{"a": "b"})},
		{"another stack", "none of your rules is for stack api", "web", with(func(f map[string]string) {
			f["manifest.json"] = strings.ReplaceAll(f["manifest.json"], "web-app", "api")
		})},
		{"a wider role", "allows role arn:aws:iam::" + sandbox.DefaultAccount + ":role/admin", "web", with(func(f map[string]string) {
			f["slipway.json"] = `{"version": 1, "options": {}, "role": "arn:aws:iam::` + sandbox.DefaultAccount + `:role/admin"}`
		})},
		{"an option that is not allowed", "option replace", "web", with(func(f map[string]string) {
			f["slipway.json"] = `{"version": 1, "options": {"replace": true}}`
		})},
		{"an option that nobody knows", "unknown field", "web", with(func(f map[string]string) {
			f["slipway.json"] = `{"version": 1, "options": {"admin": true}}`
		})},
		{"a secret", "in plaintext", "web", with(func(f map[string]string) {
			f["slipway.json"] = `{"version": 1, "options": {}, "parameters": {"web": {"Secret": "x"}}}`
		})},
		{"an inbox without rules", "no rule of this control plane's policy is for inbox/api", "api", with(func(map[string]string) {})},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := &world{T: t, ctx: w.ctx, plane: w.plane, bucket: w.bucket, dir: w.dir, inputs: map[string]string{}}
			x := inboxExecution(w, tt.inbox, "app.zip", tt.body)
			w.startUpload(x)
			w.failed(x.RunID, tt.want)
		})
	}
	if left := w.stateKeys(); len(left) != 0 {
		t.Errorf("records were written: %v", left)
	}
	// An object directly under inbox/ belongs to no inbox.
	x := storeInboxNotice(w, execution.UploadRef{Key: "inbox/app.zip"})
	w.startUpload(x)
	w.failed(x.RunID, "has no known owner")
}
