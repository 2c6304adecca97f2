package remote_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestOnlyTheCallerRunsTheCommandOfAnAsset(t *testing.T) {
	ran := filepath.Join(t.TempDir(), "ran")
	app := imageApp("")
	app["web.assets.json"] = fmt.Sprintf(`{"version": "48.0.0", "files": {"site": {
		"source": {"executable": ["sh", "-c", "echo once >>$0; echo $0", %q]}, "destinations": {"d": {"bucketName": "assets", "objectKey": "site"}}}}}`, ran)

	w, _ := newImageWorld(t)
	asm := w.synthesized(app)
	id, err := w.as(ann).Submit(w.ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy})
	if err != nil {
		t.Fatal(err)
	}
	if h := w.header(id); h.Result != runlog.ResultSucceeded {
		t.Fatalf("got %s, want SUCCEEDED: %+v %v", h.Result, h.Failure, h.Diagnostics)
	}

	w.policy(`{"version": 1, "rules": [{"principals": ["` + ann + `"], "inboxes": ["web"], "stacks": ["*"]}]}`)
	dropped := func(name string) runlog.Header {
		x := inboxExecution(w, "web", name, zipped(t, app))
		w.startUpload(x)
		return w.header(x.RunID)
	}
	if h := dropped("without.zip"); h.Result != runlog.ResultFailed || !strings.Contains(fmt.Sprint(h.Diagnostics), "does not run commands") {
		t.Errorf("without the file: %s %v", h.Result, h.Diagnostics)
	}
	app[filepath.Base(asm.Stacks[0].Assets[0].Path)] = "made before"
	if h := dropped("with.zip"); h.Result != runlog.ResultSucceeded {
		t.Errorf("with the file: %+v %v", h.Failure, h.Diagnostics)
	}
	if times, err := os.ReadFile(ran); string(times) != "once\n" {
		t.Errorf("the command has run %q: %v", times, err)
	}
}
