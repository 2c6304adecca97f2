package durable

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/announce"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func refused(t *testing.T, err error, why string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), why) {
		t.Errorf("it is met with %v, want %q", err, why)
	}
}

func TestADecisionIsForOneRequestAndTheFirstWins(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		w.begin(approval, approval)
		synctest.Wait()
		refused(t, w.decide("reply-2", spec.Approve), "does not wait for this")
		for range 2 {
			w.notify(w.decide("reply-1", spec.Approve))
			synctest.Wait()
		}
		refused(t, w.decide("reply-1", spec.Reject), "decided already")
		w.notify(w.decide("reply-2", spec.Reject))
		s := w.ends("approval_denied", "ann")

		// The end comes later, because this world has no planner to close the run that records the rejection.
		_, events := w.timeline()
		for _, e := range events[:len(events)-1] {
			if !e.Time.Equal(s.StartedAt) {
				t.Errorf("the event %s comes after %s", e.Type, e.Time.Sub(s.StartedAt))
			}
		}
		w.reported("step_started approval_requested step_succeeded step_started approval_requested step_failed")
	})
}

func TestAnApprovalEndsAtItsDeadline(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		w.begin(approval)
		if s := w.ends("approval_unavailable", "7200 seconds"); s.FinishedAt.Sub(s.StartedAt) != 2*time.Hour {
			t.Errorf("it has waited for %s", s.FinishedAt.Sub(s.StartedAt))
		}
		refused(t, w.decide("reply-1", spec.Approve), "expired")
		refused(t, w.engine.Cancel(w.t.Context(), id, "ann"), "can't be cancelled any more")
	})
}

func TestACancellationEndsEveryWait(t *testing.T) {
	for _, step := range []string{approval, wait("86400"), wait("99999999999999")} {
		runInVirtualTime(t, func(w *world) {
			w.begin(stage("staging", step), wait("0"))
			time.Sleep(time.Minute)
			w.notify(w.engine.Cancel(w.t.Context(), id, "ann"))
			if s := w.ends("cancelled", "ann"); s.FinishedAt.Sub(s.StartedAt) != time.Minute || s.Stage != nil {
				t.Errorf("%s ends as %+v", step, s)
			}
		})
	}
}

func TestTheStrictestPolicyCountsAndIsRecordedByName(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		w.function = func(string) (string, error) {
			if len(w.calls) < 3 {
				return "", errors.New("away")
			}
			return `{"verdict":"allow"}`, nil
		}
		w.order.Policies = []spec.Policy{{Name: "f"}, {Name: "p", Language: spec.CEL, Source: `size(ledger) == 0 ? "allow" :
			approval == null ? "require_approval" : approval.actor.name == "ann" ? "allow" : "deny"`}}
		w.begin(stage("staging", wait("0")), stage("production", wait("0")))
		time.Sleep(time.Minute)
		w.notify(w.decide("reply-1", spec.Approve))
		w.ends("SUCCEEDED", "")
		var decisions []string
		_, events := w.timeline()
		for _, e := range events {
			if below, named := strings.CutPrefix(e.Data.Resource, "organizations/3/rollouts/"+id); named && e.By != "" {
				decisions = append(decisions, e.By+" "+e.Result+below)
			}
		}
		if want := []string{"f allow", "f allow/steps/0", "p require_approval/steps/1", "ann approve/steps/1", "f allow/steps/1"}; !slices.Equal(decisions, want) {
			t.Errorf("the decisions are %q", decisions)
		}
	})
}

func TestAPolicyWithoutAVerdictBlocksTheRollout(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		w.function = func(string) (string, error) { return "", errors.New("away") }
		w.order.Policies = []spec.Policy{{Name: "f"}}
		w.begin(wait("0"))
		if s := w.ends("policy_verdict_unknown", "deployment_requested"); s.FinishedAt.Sub(s.StartedAt) != time.Minute {
			t.Errorf("it has waited for %s", s.FinishedAt.Sub(s.StartedAt))
		}
		w.reported("step_failed")
	})
}

func TestAnApprovalExpiresWhileNoProcessRuns(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		w.begin(approval)
		synctest.Wait()
		w.must(w.executor.Close())
		time.Sleep(2*time.Hour + time.Second)
		s, _ := w.timeline()
		s.Expire(time.Now())
		if s.Status != eventlog.Expired {
			t.Errorf("it is %s", s.Status)
		}
		refused(t, w.decide("reply-1", spec.Approve), "has expired")
	})
}

func TestAnApprovalRequestIsAnnouncedWithItsCommand(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		var notices []announce.Notice
		w.engine.Notify = func(_ context.Context, n announce.Notice) { notices = append(notices, n) }
		w.begin(`{"type":"com.gitlab.cd.steps.approval","reason":"Go on?"}`)
		w.ends("approval_unavailable", "nobody has answered")
		if len(notices) != 1 || notices[0].Message != "Go on?" || notices[0].Command != "slipway runs approve "+id || notices[0].Until.IsZero() {
			t.Errorf("the notices are %+v", notices)
		}
	})
}

func TestTheMessageToApproversAgreesWithThePlan(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		const views = `{"views": [{"stack": "Data", "changes": [
			{"logicalId": "Leaves", "action": "delete", "retain": true}, {"logicalId": "Unprotected", "action": "none", "recordOnly": true}]}]}`
		_, err := w.engine.Runs.Objects.Put(t.Context(), layout.View.Key("plan-run"), []byte(views), objectstore.Condition{})
		w.must(err)
		var notice announce.Notice
		w.engine.Notify = func(_ context.Context, n announce.Notice) { notice = n }
		j := &replayLog{}
		j.Plans = []stepPlan{{Run: "plan-run", Stacks: []addrs.StackRef{{Name: "Data"}}}}
		w.must((&turn{Engine: w.engine, order: w.order, j: j}).announce(t.Context(), eventlog.Event{}))
		if want := "1 to leave in AWS, 1 in the state only"; len(notice.Plans) != 1 || notice.Plans[0].Summary != want {
			t.Errorf("the notice has the plans %+v, want the summary %q", notice.Plans, want)
		}
	})
}

func TestTheEndOfARolloutIsAnnouncedOnce(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		var outcomes []announce.Outcome
		w.engine.Finished = func(_ context.Context, o announce.Outcome) { outcomes = append(outcomes, o) }
		w.begin(`{"type":"com.gitlab.cd.steps.approval","reason":"Go on?"}`)
		synctest.Wait()
		w.must(w.decide("reply-1", spec.Reject))
		w.ends(announce.ReasonRejected, "has rejected it")
		if len(outcomes) != 1 || outcomes[0].Rollout != id || outcomes[0].Result != "FAILED" || outcomes[0].Reason != announce.ReasonRejected {
			t.Errorf("the outcomes are %+v", outcomes)
		}
	})
}

func TestTheEndOfARevertIsAnnounced(t *testing.T) {
	var outcomes []announce.Outcome
	announcing := &turn{order: &spec.Order{ID: id}, Engine: &Engine{Finished: func(_ context.Context, o announce.Outcome) { outcomes = append(outcomes, o) }}}
	for _, kind := range []string{eventlog.RevertStarted, eventlog.RevertSucceeded, eventlog.RevertFailed} {
		announcing.announceOutcome(t.Context(), eventlog.Event{Type: kind, Version: "v1", Data: rollout.Data{Environment: "production", Error: "a value"}})
	}
	want := []announce.Outcome{
		{Rollout: id, Result: "SUCCEEDED", RevertedTo: "v1", Environment: "production"},
		{Rollout: id, Result: "FAILED", RevertedTo: "v1", Environment: "production"},
	}
	if !reflect.DeepEqual(outcomes, want) {
		t.Errorf("the outcomes are %+v, want %+v", outcomes, want)
	}
}
