package remote_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/controlplane/appsettings"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAnInboxUsesTheSettingsAndTheCommitOfTheSynthesis(t *testing.T) {
	const commit = "4f2a9c1e7b0d"
	for name, c := range map[string]struct {
		own, template string
		tags          []string
		commit        string
	}{
		"without slipway.json":    {tags: []string{"team-tag", "name-tag"}, commit: commit},
		"with other keys":         {own: `{"version": 1, "options": {"concurrency": 2}}`, tags: []string{"team-tag", "name-tag"}, commit: commit},
		"with keys that override": {own: `{"version": 1, "commit": "abcdef0", "options": {"tags": {"own-tag": "x"}}}`, tags: []string{"own-tag", "name-tag"}, commit: "abcdef0"},
		"with empty values":       {own: `{"version": 1, "commit": "", "options": {"tags": {}, "stackNameTag": ""}}`},
		"after another synthesis": {template: `{"Resources": {"Topic": {"Type": "AWS::SNS::Topic"}}}`, tags: []string{"team-tag", "name-tag"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.policy(`{"version": 1, "rules": [{"inboxes": ["web"], "stacks": ["web-*"]}]}`)
			files := webApp()
			asm := w.synthesized(files)
			source := appsettings.Source{Commit: commit, SourceURL: claimedSource}
			if err := appsettings.Write(asm, request.Options{Tags: map[string]string{"team-tag": "shop"}, StackNameTag: "name-tag"}, source); err != nil {
				t.Fatal(err)
			}
			written, err := os.ReadFile(filepath.Join(asm.Dir, appsettings.FileName))
			if err != nil {
				t.Fatal(err)
			}
			files[appsettings.FileName] = string(written)
			if c.own != "" {
				files["slipway.json"] = c.own
			}
			if c.template != "" {
				files["web.template.json"] = c.template
			}
			x := inboxExecution(w, "web", "app.zip", zipped(t, files))
			w.startUpload(x)
			if h := w.header(x.RunID); h.Result != runlog.ResultSucceeded || h.Audit.Commit != c.commit {
				t.Fatalf("it ended as %s with the commit %q, want %q: %v", h.Result, h.Audit.Commit, c.commit, h.Diagnostics)
			}
			if got := w.header(x.RunID).Audit.SourceURL; (got == keptSource) != (c.template == "") {
				t.Errorf("the run has the address %q", got)
			}
			live, err := w.plane.Sandbox().List(w.ctx, sandbox.Filter{})
			if err != nil {
				t.Fatal(err)
			}
			for _, tag := range []string{"team-tag", "name-tag", "own-tag"} {
				if has, want := strings.Contains(string(toJSON(t, live)), tag), strings.Contains(strings.Join(c.tags, " "), tag); has != want {
					t.Errorf("a resource has the tag %s: %t, want %t", tag, has, want)
				}
			}
		})
	}
}

func TestAnInboxRefusesSettingsThatItCannotRead(t *testing.T) {
	w := newWorld(t)
	w.policy(`{"version": 1, "rules": [{"inboxes": ["web"], "stacks": ["web-*"]}]}`)
	for _, body := range []string{`{"version": 2}`, `{"version": 1, "tags": []}`, `{`} {
		files := webApp()
		files[appsettings.FileName] = body
		x := inboxExecution(w, "web", "app.zip", zipped(t, files))
		w.startUpload(x)
		w.failed(x.RunID, "slipway.synth.json in the upload can't be read")
	}
}

func TestAnInboxChecksForDriftIfItsRuleAllowsThat(t *testing.T) {
	for commands, want := range map[string]runlog.Result{`["deploy"]`: runlog.ResultFailed, `["deploy", "drift"]`: runlog.ResultSucceeded} {
		w := newWorld(t)
		w.policy(`{"version": 1, "rules": [{"inboxes": ["web"], "stacks": ["web-*"], "commands": ` + commands + `}]}`)
		files := webApp()
		files["slipway.json"] = `{"version": 1, "options": {"onDrift": "fail"}}`
		for _, archive := range []string{"first.zip", "second.zip"} {
			x := inboxExecution(w, "web", archive, zipped(t, files))
			w.startUpload(x)
			if h := w.header(x.RunID); h.Result != want {
				t.Errorf("with the commands %s, %s ends as %s, want %s: %v", commands, archive, h.Result, want, h.Diagnostics)
			}
		}
	}
}

func TestTheRoleOfAnUploadChoosesTheAccountOfItsStacks(t *testing.T) {
	const allowed = "arn:aws:iam::777788889999:role/slipway-execution-slipway"
	w := newWorld(t)
	w.policy(`{"version": 1, "rules": [{"inboxes": ["web"], "stacks": ["*"], "accounts": ["777788889999"], "roles": ["` + allowed + `"]}]}`)
	upload := func(role string) string {
		files := webApp()
		files["slipway.json"] = `{"version": 1, "role": "` + role + `"}`
		x := inboxExecution(w, "web", "app.zip", zipped(t, files))
		w.startUpload(x)
		return x.RunID
	}
	if h := w.header(upload(allowed)); h.Result != runlog.ResultSucceeded || h.Audit.Stacks[0].Account != "777788889999" {
		t.Errorf("the upload has ended as %s with the audit record %+v: %v", h.Result, h.Audit, h.Diagnostics)
	}
	w.failed(upload("arn:aws:iam::444455556666:role/slipway-execution-slipway"), "in account 444455556666")
}
