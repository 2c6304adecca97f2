package remote_test

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/controlplane/appsettings"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAnUploadCombinesItsAllowedChangesWithThoseOfTheApp(t *testing.T) {
	w := newWorld(t)
	w.policy(policyOf(`{"inboxes": ["web"], "stacks": ["*"]}`))
	files := webApp()
	asm := w.synthesized(files)
	if err := appsettings.Write(asm, request.Options{AllowChange: []string{"Web/Topic", "stateful=Web/Jobs"}}, appsettings.Source{}); err != nil {
		t.Fatal(err)
	}
	settings, err := os.ReadFile(filepath.Join(asm.Dir, appsettings.FileName))
	if err != nil {
		t.Fatal(err)
	}
	files[appsettings.FileName] = string(settings)
	upload := func(archive, values string) string {
		files["slipway.json"] = `{"version": 1, "options": {"allowChange": ` + values + `}}`
		x := inboxExecution(w, "web", archive, zipped(t, files))
		w.startUpload(x)
		return x.RunID
	}

	got := w.header(upload("first.zip", `["Web/Value", "stateful=Web/Files"]`)).Audit.AllowChange
	if want := []string{"stateful=Web/Jobs", "stateful=Web/Files", "Web/Value"}; !slices.Equal(got, want) {
		t.Errorf("the audit record has %q, want %q", got, want)
	}
	w.failed(upload("second.zip", `["statefull=Web/Files"]`), "the option allowChange of the upload can't be read")
}

func deployAllowingEverything() run.Submission {
	everything := []string{"any-change,broadening,destructive,stateful=**"}
	return run.Submission{Command: runlog.CommandDeploy, Options: request.Options{AllowChange: everything}}
}

func TestAllowedChangesStillNeedTheApprovalOfARule(t *testing.T) {
	w := newWorld(t)
	w.policy(policyOf(`{"principals": ["*"], "stacks": ["*"], "approval": {"by": ["AROAOPS:*"]}}`))
	caller := w.as(ann)
	caller.Start = withoutWait{w}
	asm := w.synthesized(webApp())

	id, err := caller.Submit(w.ctx, asm, asm.Stacks, deployAllowingEverything())
	var h runlog.Header
	for err == nil && h.Status != runlog.StatusClosed && h.Waiting == nil {
		runtime.Gosched()
		h, err = w.plane.Log().Header(w.ctx, id)
	}
	if err != nil {
		t.Fatal(err)
	}

	if h.Waiting.Kind() != runlog.ForApproval {
		t.Errorf("the deploy is %q, and waits for %+v: %v", h.Result, h.Waiting, h.Diagnostics)
	}
}

func TestAllowedChangesStillHaveToPassAPlanPolicy(t *testing.T) {
	w := newWorld(t)
	w.policy(`{"version": 1, "rules": [{"principals": ["*"], "stacks": ["*"]}], "plans": [{"name": "frozen", "cel": "changes.size() == 0"}]}`)
	w.attempt(ann, deployAllowingEverything(), webApp(), "policy_violation")
}
