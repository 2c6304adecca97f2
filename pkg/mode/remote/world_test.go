package remote_test

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload/uploadtest"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/mode/remote"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

const (
	ann     = "AROAWEB:ann"
	mallory = "AIDAMALLORY"
	// password is a secret that must not be readable anywhere.
	password = "correct-horse-battery"
)

// world is a test control plane that needs no AWS. It uses the same state machines, handlers and stores as --local, plus a bucket for
// uploads.
type world struct {
	*testing.T
	ctx    context.Context
	plane  *local.Plane
	bucket *uploadtest.Bucket
	assets *digestBucket
	dir    string

	mu sync.Mutex
	// inputs has the input of each execution that was started from outside the control plane, by execution name.
	inputs map[string]string
}

func newWorld(t *testing.T) *world {
	t.Helper()
	return worldWith(t, local.Options{Dir: t.TempDir()})
}

// worldWith returns a world that keeps its files in opts.Dir.
func worldWith(t *testing.T, opts local.Options) *world {
	t.Helper()
	w := &world{T: t, ctx: context.Background(), dir: opts.Dir, bucket: &uploadtest.Bucket{Owner: sandbox.DefaultAccount}, inputs: map[string]string{}}
	var err error
	if w.plane, err = local.Open(w.ctx, opts); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := w.plane.Close(); err != nil {
			t.Error(err)
		}
	})
	e := w.plane.Engine
	desk := &admission.Desk{Engine: e, Bucket: w.bucket, Name: "uploads", Account: sandbox.DefaultAccount, Region: sandbox.DefaultRegion}
	e.Admission = desk
	w.assets = &digestBucket{LocalBucket: asset.LocalBucket{Dir: filepath.Join(w.dir, "assets")}}
	publisher := &admission.Publisher{Desk: desk, Bucket: w.assets, TempDir: t.TempDir()}
	e.Uploads = publisher
	e.AssetPublished = publisher.Published
	desk.Reports = &admission.Reports{API: w.bucket, Bucket: "uploads", Account: sandbox.DefaultAccount}
	e.Reports = desk.Reports
	e.TaskReports = desk.Reports
	e.Queries = desk
	if _, err := bootstrap.WritePolicy(w.ctx, e.Objects, ""); err != nil {
		t.Fatal(err)
	}
	return w
}

// StartExecution implements remote.Starter. It returns when the execution has ended, so that no test has to poll.
func (w *world) StartExecution(ctx context.Context, name string, input []byte) error {
	w.mu.Lock()
	w.inputs[name] = string(input)
	w.mu.Unlock()
	if err := w.plane.StartExecution(ctx, name, input); err != nil {
		return err
	}
	return w.plane.WaitExecution(ctx, name)
}

// Running implements remote.Starter. No execution outlives its start.
func (*world) Running(context.Context, string, []byte) (bool, error) { return false, nil }

// withoutWait is a remote.Starter that does not wait for the end of an execution.
type withoutWait struct{ *world }

func (s withoutWait) StartExecution(ctx context.Context, name string, input []byte) error {
	return s.plane.StartExecution(ctx, name, input)
}

// as returns the control plane's client for a caller.
func (w *world) as(who string) *remote.Plane {
	return &remote.Plane{
		Account: sandbox.DefaultAccount, Region: sandbox.DefaultRegion, Who: who, Clock: clock.Real{}, Runs: w.plane.Log(), Start: w, Reports: w.bucket,
		Uploads: &upload.Client{API: w.bucket, Bucket: "uploads", Owner: sandbox.DefaultAccount, TempDir: w.TempDir()},
		Sealer:  &secret.KeyFile{Path: filepath.Join(w.dir, "vault.key")},
	}
}

func (w *world) policy(text string) {
	w.Helper()
	if _, err := w.plane.Engine.Objects.Put(w.ctx, layout.PolicyKey, []byte(text), objectstore.Condition{}); err != nil {
		w.Fatal(err)
	}
}

// header returns the stored status and result of a run. It fails the test if the run has not ended.
func (w *world) header(runID string) runlog.Header {
	w.Helper()
	h, err := w.plane.Log().Header(w.ctx, runID)
	if err != nil {
		w.Fatal(err)
	}
	if h.Status != runlog.StatusClosed {
		w.Fatalf("run %s is %s", runID, h.Status)
	}
	return h
}

// failed checks that a run has failed for the given reason.
func (w *world) failed(runID, reason string) {
	w.Helper()
	h := w.header(runID)
	if h.Result != runlog.ResultFailed || !strings.Contains(h.Diagnostics.Error(), reason) {
		w.Errorf("run %s ended as %s: %v, want %q", runID, h.Result, h.Diagnostics, reason)
	}
	if h.Failure == nil {
		w.Errorf("run %s has no failure", runID)
	}
	if last := w.events(runID); len(last) == 0 || last[len(last)-1].Type != runlog.RunFinished {
		w.Errorf("run %s has no terminal event", runID)
	}
}

func (w *world) events(runID string) []runlog.Event {
	w.Helper()
	events, err := w.plane.Log().Events(w.ctx, runID, "")
	if err != nil {
		w.Fatal(err)
	}
	return events
}

// stateKeys returns the keys of the stacks' state files.
func (w *world) stateKeys() []string {
	w.Helper()
	infos, err := w.plane.Engine.Objects.List(w.ctx, "cdkd/", objectstore.Bounds{})
	if err != nil {
		w.Fatal(err)
	}
	var keys []string
	for _, i := range infos {
		if strings.HasSuffix(i.Key, "/state.json") {
			keys = append(keys, i.Key)
		}
	}
	return keys
}

// webApp returns an app with one stack. The stack has a topic, a queue whose name comes from a NoEcho parameter, an asset with function
// code, and an output.
func webApp() map[string]string {
	return map[string]string{
		"manifest.json": testfiles.Manifest(webStack()),
		"web.template.json": `{"Parameters": {"Secret": {"Type": "String", "NoEcho": true, "Default": "none"}, "Shown": {"Type": "String", "Default": "one"}},
			"Resources": {
				"Topic": {"Type": "AWS::SNS::Topic", "Properties": {"DisplayName": {"Ref": "Shown"}}},
				"Value": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Ref": "Secret"}}}},
			"Outputs": {"Name": {"Value": {"Ref": "Shown"}}}}`,
		"web.assets.json": `{"version": "48.0.0", "files": {
			"code": {"source": {"path": "asset.code", "packaging": "zip"}, "destinations": {"d": {"bucketName": "assets", "objectKey": "code.zip"}}},
			"page": {"source": {"path": "asset.page.html", "packaging": "file"}, "destinations": {"d": {"bucketName": "assets", "objectKey": "page.html"}}}}}`,
		"asset.code/index.js":  "exports.handler = 1",
		"asset.code/lib/a.js":  "a",
		"asset.page.html":      "<html>",
		"asset.code2/other.js": "not of this asset",
	}
}

// synthesized writes the files of a cloud assembly to a directory, and loads the assembly from there.
func (w *world) synthesized(files map[string]string) *assembly.Assembly {
	w.Helper()
	asm, err := assembly.Read(testfiles.Dir(w, files))
	if err != nil {
		w.Fatal(err)
	}
	return asm
}

// zipped returns a plain zip archive of a cdk.out directory, as another tool would create it. It lacks the index that Slipway adds to its
// own archives.
func zipped(t testing.TB, files map[string]string) []byte {
	t.Helper()
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for name, text := range files {
		f, err := z.Create(name)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(f, text); err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// published returns the content of a published asset.
func (w *world) published(key string) []byte {
	w.Helper()
	body, err := os.ReadFile(filepath.Join(w.dir, "assets", "assets", key))
	if err != nil {
		w.Fatal(err)
	}
	return body
}

func (w *world) quiet() *slog.Logger { return slog.New(slog.DiscardHandler) }

func toJSON(t testing.TB, v any) []byte {
	t.Helper()
	b, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// webStack returns the stack of webApp.
func webStack() testfiles.Stack {
	return testfiles.Stack{ID: "web", Name: "web-app", Template: "web.template.json", Assets: "web.assets.json"}
}
