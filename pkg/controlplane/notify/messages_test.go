package notify

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/announce"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// wantMessage checks the only message, and that the last event has the given type.
func (w *world) wantMessage(t *testing.T, detailType, subject string, lines ...string) {
	t.Helper()
	if len(w.messages) != 1 || w.messages[0].Subject != "Slipway: "+subject {
		t.Fatalf("the messages are %q, want the subject %q", w.messages, subject)
	}
	for _, line := range lines {
		if !strings.Contains(w.messages[0].Text, line) {
			t.Errorf("the message lacks %q:\n%s", line, w.messages[0].Text)
		}
	}
	if strings.Contains(w.messages[0].Text, "private") {
		t.Errorf("the message has a free text:\n%s", w.messages[0].Text)
	}
	if last := w.events[len(w.events)-1]; !strings.HasPrefix(last, "team slipway "+detailType+" {") {
		t.Errorf("the last event is %s, want %s", last, detailType)
	}
}

func TestAnApproverGetsTheCountsTheRisksAndTheEarlierApprovals(t *testing.T) {
	w := newWorld()
	idle := addrs.StackRef{Account: web.Account, Region: web.Region, Name: "idle"}
	_, err := approval.Create(t.Context(), w.objects, "r1", approval.Request{
		Stacks: []addrs.StackRef{web},
		Plans: []plan.StackView{
			{Stack: idle.Name, Account: web.Account, Region: web.Region, Changes: []diff.Change{{LogicalID: "Topic", Action: diff.ActionUpdate}}},
			{Stack: web.Name, Account: web.Account, Region: web.Region, Broadened: make([]diff.Broadening, 2), Changes: []diff.Change{
				{LogicalID: "Role", Action: diff.ActionCreate}, {LogicalID: "Table", Type: "AWS::DynamoDB::Table", Action: diff.ActionDelete, Stateful: true},
			}},
		},
		Warnings: diag.Diagnostics{{Severity: diag.Warning, Summary: "private"}},
		Reviews:  []runlog.Review{{Approved: true, Principal: "AROAOPS:olivia", Comment: "private"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	by := runlog.Audit{Principal: "AROAWEB:ann", PrincipalARN: "arn:aws:iam::111122223333:role/web-team", Stacks: []runlog.AuditedStack{{StackRef: idle}}}
	w.RunEvents(t.Context(), []runlog.Event{w.event(runlog.ApprovalRequested, "", by)})
	w.wantMessage(t, "Approval Requested", "deploy of web needs approval", "Requested by: web-team/ann\n", "Changes: 1 to create, 1 to delete\n",
		"Risks: data at risk (1), destructive changes (1), IAM and security group changes (2), warnings (1)\n", "Approved by: AROAOPS:olivia\n")
}

func TestAMessageSaysThatADeployIsARevert(t *testing.T) {
	for want, revert := range map[string]runlog.Revert{
		`to version 4, requested by web-team/ann`:                            {Version: "4"},
		`to version 4, because the stage "prod" has failed`:                  {Version: "4", Stage: "prod"},
		`to version 4, because the stage "prod" has failed: "5xx\nApproved"`: {Version: "4", Stage: "prod", Alarm: "5xx\nApproved"},
	} {
		w := newWorld()
		by := runlog.Audit{Principal: "AROAWEB:ann", PrincipalARN: "arn:aws:iam::111122223333:role/web-team", Revert: &revert}

		w.RunEvents(t.Context(), []runlog.Event{w.event(runlog.ApprovalRequested, "", by)})

		w.wantMessage(t, "Approval Requested", "revert of web needs approval", "Revert: "+want+"\n")
	}
}

func TestAMessageNamesTheConsoleAndOnlyAnHTTPSSource(t *testing.T) {
	for source, want := range map[string]string{
		"https://git.example/pull/12": "Source: https://git.example/pull/12 (the caller's claim)\n",
		"http://private/pull/12":      "Requested by: inbox/ci\nIn a browser",
	} {
		w := newWorld()
		w.RunEvents(t.Context(), []runlog.Event{w.event(runlog.RunFinished, runlog.ResultFailed, runlog.Audit{Principal: "inbox/ci", SourceURL: source})})
		w.wantMessage(t, "Run Finished", "deploy of web has failed", want, "In a browser: slipway console r1 --plane prod --plane-region us-east-1\n")
	}
}

func TestARejectionIsCalledARejection(t *testing.T) {
	w := newWorld()
	e := w.event(runlog.RunFinished, runlog.ResultFailed, runlog.Audit{Principal: "inbox/ci", Reviews: []runlog.Review{{Principal: "AROAOPS:olivia"}}})
	e.Failure = &runlog.Failure{Code: codes.Rejected, Detail: "private"}
	w.RunEvents(t.Context(), []runlog.Event{e})
	w.wantMessage(t, "Run Finished", "deploy of web was rejected", "Rejected by: AROAOPS:olivia\n")
}

func TestTheMessageAboutAFrozenUploadNamesTheFreeze(t *testing.T) {
	w := newWorld()
	e := w.event(runlog.RunFinished, runlog.ResultFailed, runlog.Audit{Principal: "inbox/ci"})
	e.Failure = &runlog.Failure{Code: codes.Frozen, Summary: "stack web is frozen until 2027-01-11T09:00:00Z", Detail: "Winter sale"}

	w.RunEvents(t.Context(), []runlog.Event{e})

	w.wantMessage(t, "Run Finished", "deploy of web was refused by a freeze", "Freeze: stack web is frozen until 2027-01-11T09:00:00Z: Winter sale\n")
}

func TestOnlyDriftThatAScheduleHasFoundIsAnnounced(t *testing.T) {
	w := newWorld()
	check := func(by string, drifted int) runlog.Event {
		e := w.event(runlog.RunFinished, runlog.ResultSucceeded, runlog.Audit{Principal: by})
		e.Command = tasks.Drift
		e.Counts = &runlog.Counts{Drifted: drifted}
		return e
	}
	w.RunEvents(t.Context(), []runlog.Event{check("AROAWEB:ann", 1), check(run.Schedule, 0), check(run.Schedule, 2)})
	w.wantMessage(t, "Drift Detected", "stack web has drifted", "Drifted resources: 2\n", "slipway drift 444455556666/eu-west-1/web --plane prod")
}

func TestTheEndOfARolloutOrARevertIsAnnounced(t *testing.T) {
	for _, test := range []struct {
		outcome             announce.Outcome
		detailType, subject string
	}{
		{announce.Outcome{Result: "SUCCEEDED"}, "Rollout Finished", "rollout r9 has succeeded"},
		{announce.Outcome{Result: "FAILED", Reason: "alarm_fired"}, "Rollout Finished", "rollout r9 has failed"},
		{announce.Outcome{Result: "FAILED", Reason: announce.ReasonRejected}, "Rollout Finished", "rollout r9 was rejected"},
		{announce.Outcome{Result: "FAILED", Reason: codes.Frozen}, "Rollout Finished", "rollout r9 was refused by a freeze"},
		{announce.Outcome{Result: "PARTIAL", Reason: announce.ReasonSuperseded}, "Rollout Finished", "rollout r9 was superseded"},
		{announce.Outcome{Result: "FAILED", RevertedTo: "r8", Environment: "production"}, "Revert Finished", "revert of production has failed"},
	} {
		w := newWorld()
		test.outcome.Rollout = "r9"
		w.RolloutOutcome(t.Context(), test.outcome)
		w.wantMessage(t, test.detailType, test.subject, "slipway runs show r9", test.outcome.Reason)
	}
}
