package remote_test

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/controlplane/appsettings"
	decision "github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	oldCommit  = "1111111111111111111111111111111111111111"
	newCommit  = "2222222222222222222222222222222222222222"
	repository = "https://github.com/acme/shop"
	comparison = repository + "/compare/" + oldCommit + "..." + newCommit

	// markup is what a caller sends, and markupKept is what all callers then read.
	markup     = "say \"hi\"\nApproved by: boss\r\n``` <img src=x> [a](https://b) <!channel> \x1b[2J\u202e"
	markupKept = "say \"hi\" Approved by: boss ``` <img src=x> [a](https://b) <!channel> [2J"
)

var inProduction = []addrs.StackRef{{Account: productionAccount, Region: "eu-west-1", Name: "web-app"}}

// mergeClaiming is merge for a commit of the repository.
func (p *pipeline) mergeClaiming(commit, subject, message string, steps ...string) *merge {
	p.Helper()
	p.order.Origin = spec.Origin{Commit: commit, Subject: subject, Message: message, SourceURL: repository + "/actions/runs/7"}
	return p.merge(commit[:7], steps...)
}

// newPipelineAt returns a pipeline whose production runs oldCommit.
func newPipelineAt(t *testing.T) *pipeline {
	p := newPipeline(t, false)
	m := p.mergeClaiming(oldCommit, "old "+markup, "", toProduction)
	m.approve()
	m.wantStatus("SUCCEEDED")
	return p
}

// shownRun returns what the boss is shown of the run that a rollout waits for.
func (m *merge) shownRun() decision.Request {
	m.Helper()
	asked, err := m.as(boss).Capabilities().Queries.Review(m.ctx, m.launched[0].RunID, "", decision.Decision{})
	m.must(err)
	return asked
}

func (m *merge) shownTo(who string) spec.Review {
	m.Helper()
	review, err := m.queries(who).Plans(m.ctx, m.id)
	m.must(err)
	return review
}

func wantRunning(t *testing.T, got []decision.Running, want ...decision.Running) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("the approver is shown %+v, want %+v", got, want)
	}
}

func TestTheApproverOfARunSeesBothCommitsAndTheMessage(t *testing.T) {
	p := newPipelineAt(t)

	m := p.mergeClaiming(newCommit, "new "+markup, markup, toProduction)

	wantRunning(t, m.shownRun().Running, decision.Running{Stacks: inProduction, Commit: oldCommit, Subject: "old " + markupKept, CompareURL: comparison})
	h, err := p.plane.Log().Header(p.ctx, m.launched[0].RunID)
	p.must(err)
	if h.Audit.Subject != "new "+markupKept {
		t.Errorf("the run has the subject %q", h.Audit.Subject)
	}
	if h.Audit.Message != markupKept {
		t.Errorf("the run has the message %q", h.Audit.Message)
	}

	_, messages := p.notifications()
	if len(messages) == 0 {
		t.Fatal("the topic gets no request for approval")
	}
	for _, text := range messages {
		if strings.Contains(text, "<img") {
			t.Errorf("the topic gets a caller's text:\n%s", text)
		}
	}
}

func TestTheApproverOfARolloutSeesWhatRunsAtEachReview(t *testing.T) {
	p := newPipeline(t, false)
	m := p.mergeClaiming(newCommit, markup, markup, approval, toProduction)

	review := m.shownTo(boss)
	if review.Message != markupKept {
		t.Errorf("the message is %q", review.Message)
	}
	if review.Plans[0].Subject != markupKept {
		t.Errorf("the subject is %q", review.Plans[0].Subject)
	}
	wantRunning(t, review.Plans[0].Running, decision.Running{Stacks: inProduction, Note: "no commit is recorded"})

	p.policy(rules)
	p.mergeClaiming(oldCommit, "hotfix", "", toProduction).wantStatus("SUCCEEDED")

	wantRunning(t, m.shownTo(boss).Plans[0].Running, decision.Running{Stacks: inProduction, Commit: oldCommit, Subject: "hotfix", CompareURL: comparison})
	wantRunning(t, m.shownTo(mallory).Plans[0].Running)
}

func TestTheLinkOfARevertListsTheCommitsThatItRemoves(t *testing.T) {
	p := newPipelineAt(t)
	merged := p.mergeClaiming(newCommit, "new", "ship it", toProduction)
	merged.approve()
	merged.wantStatus("SUCCEEDED")
	running := decision.Running{Stacks: inProduction, Commit: newCommit, Subject: "new", CompareURL: comparison}

	p.order.Origin = spec.Origin{Message: "INC-12"}
	p.must(p.retryOrRevert(ann, nil, &spec.Revert{Environments: []string{"production"}, Review: true}))
	m := p.follow()

	review := m.shownTo(boss)
	wantRunning(t, review.Plans[0].Running, running)
	if review.Message != "INC-12" {
		t.Errorf("the revert has the message %q", review.Message)
	}

	m.decide(spec.Approve)
	wantRunning(t, m.shownRun().Running, running)
	h, err := p.plane.Log().Header(p.ctx, m.launched[0].RunID)
	p.must(err)
	if h.Audit.Subject != "old "+markupKept {
		t.Errorf("the revert's run has the subject %q, want that of the old commit", h.Audit.Subject)
	}
}

func TestTheControlPlaneRefusesALongMessage(t *testing.T) {
	long := strings.Repeat("x", 1001)
	s := newStaging(t, toStaging)
	s.policy(policyOf(`{"principals": ["*"], "stacks": ["*"], "accounts": ["*"], "commands": ["deploy", "destroy", "rollback"]}`))
	asm := s.synthesized(webApp())

	for _, command := range []runlog.Command{runlog.CommandDeploy, runlog.CommandDestroy, runlog.CommandRollback} {
		id, err := s.as(ann).Submit(s.ctx, asm, asm.Stacks, run.Submission{Command: command, Message: long})
		s.must(err)
		s.failed(id, "the message is too long")
	}

	s.order.Origin.Message = long
	s.refused(s.begin(ann), "the message is too long")
}

func TestAnInboxRecordsTheSubjectAndTheMessage(t *testing.T) {
	for name, c := range map[string]struct{ own, subject, message, refusal string }{
		"without slipway.json": {subject: markupKept},
		"with a message":       {own: `{"version": 1, "message": ` + string(toJSON(t, markup)) + `}`, subject: markupKept, message: markupKept},
		"with the same commit": {own: `{"version": 1, "commit": "2222222"}`, subject: markupKept},
		"with another commit":  {own: `{"version": 1, "commit": "1111111"}`},
		"with a long message":  {own: `{"version": 1, "message": "` + strings.Repeat("x", 1001) + `"}`, refusal: "the message is too long"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.policy(`{"version": 1, "rules": [{"inboxes": ["web"], "stacks": ["web-*"]}]}`)
			files := webApp()
			asm := w.synthesized(files)
			if err := appsettings.Write(asm, request.Options{}, appsettings.Source{Commit: newCommit, Subject: markup}); err != nil {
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

			x := inboxExecution(w, "web", "app.zip", zipped(t, files))
			w.startUpload(x)

			if c.refusal != "" {
				w.failed(x.RunID, c.refusal)
				return
			}
			a := w.header(x.RunID).Audit
			if a.Subject != c.subject {
				t.Errorf("the subject is %q, want %q", a.Subject, c.subject)
			}
			if a.Message != c.message {
				t.Errorf("the message is %q, want %q", a.Message, c.message)
			}
		})
	}
}
