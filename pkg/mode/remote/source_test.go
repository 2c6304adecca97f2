package remote_test

import (
	"bytes"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	claimedSource = "https://ci:token@git.example/acme/\x1bpull/12?key=1"
	keptSource    = "https://git.example/acme/pull/12"
)

func TestTheControlPlaneCleansTheAddressOfARun(t *testing.T) {
	w := newWorld(t)
	w.policy(policyOf(`{"principals": ["*"], "stacks": ["*"]}`))
	caller := w.as(ann)
	asm := w.synthesized(appWithFiles())
	id, err := caller.Submit(w.ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy, SourceURL: claimedSource})
	if err != nil {
		t.Fatal(err)
	}
	if h := w.header(id); h.Result != runlog.ResultSucceeded || h.Audit.SourceURL != keptSource {
		t.Errorf("the run is %s with the address %q, want %q", h.Result, h.Audit.SourceURL, keptSource)
	}
}

func TestTheRunsOfARolloutKeepItsAddress(t *testing.T) {
	s := newStaging(t, toStaging)
	s.policy(policyOf(`{"principals": ["*"], "stacks": ["*"], "accounts": ["*"]}`))
	s.order.Origin.SourceURL = claimedSource
	asm := s.synthesized(webApp())
	s.order.Stacks = spec.StacksOf(asm)
	p := s.as(ann)
	p.StartRollout = s
	s.must(p.Capabilities().Rollouts.Begin(s.ctx, s.order, spec.Secrets{}, asm))
	_, runID := s.nextRun()
	req, err := s.plane.Engine.Request(s.ctx, runID)
	s.must(err)
	if req.Audit.SourceURL != keptSource {
		t.Errorf("the run has the address %q, want %q", req.Audit.SourceURL, keptSource)
	}
}

func TestAnInboxsRunNamesItsArchiveEvenIfItIsRefused(t *testing.T) {
	w := newWorld(t)
	w.policy(`{"version": 1, "rules": [{"inboxes": ["web"], "stacks": ["web-*"]}]}`)
	for result, archive := range map[runlog.Result][]byte{runlog.ResultSucceeded: zipped(t, webApp()), runlog.ResultFailed: bytes.Repeat([]byte("x"), 100)} {
		x := inboxExecution(w, "web", "app.zip", archive)
		w.startUpload(x)
		h := w.header(x.RunID)
		if u := h.Audit.Uploader; h.Result != result || u.Key != "inbox/web/app.zip" || u.Version == "" || u.Version != x.Upload.Version {
			t.Errorf("the run is %s with the upload %+v, want %s with %+v", h.Result, u, result, x.Upload)
		}
	}
}
