package remote_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	decision "github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/mode/runchanges"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// withNames returns a policy as `policy put` stores it if the file names ann and her boss by their ARNs.
func withNames(policy string) string {
	return strings.NewReplacer(
		`"`+ann+`"`, `/* arn:aws:iam::111111111111:role/web-deploy */ "AROAWEB:*"`,
		`"`+boss+`"`, `/* arn:aws:iam::111111111111:user/olivia */ "`+boss+`"`,
	).Replace(policy)
}

// records returns the audit records of the last rollout that match a filter, oldest first.
func (s *staging) records(f audit.Filter) []runlog.Header {
	s.Helper()
	f.Except = tasks.ReadingCommands
	found, err := audit.Search(s.ctx, s.plane.Engine.Objects, f, s.plane.Engine.Clock.Now())
	s.must(err)
	slices.Reverse(found)
	return slices.DeleteFunc(found, func(h runlog.Header) bool { return h.Audit.Rollout != s.order.ID })
}

// wantRecords checks the command, the outcome, the accounts and the reviews of each record of the last rollout.
func (s *staging) wantRecords(f audit.Filter, want ...string) {
	s.Helper()
	got := collections.Map(s.records(f), func(h runlog.Header) string {
		words := []string{audit.Requester(h.Audit), string(h.Command), string(h.Result)}
		if h.Failure != nil {
			words = append(words, h.Failure.Code)
		}
		for _, stack := range h.Audit.Stacks {
			words = append(words, stack.Account[:3])
		}
		for _, r := range h.Audit.Reviews {
			verdict := map[bool]string{true: "+", false: "-"}[r.Approved]
			source := map[string]string{"": "rule", s.order.ID: "rollout"}[r.Rollout]
			words = append(words, verdict+source+":"+audit.Reviewer(r))
		}
		return strings.Join(words, " ")
	})

	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		s.Errorf("the audit trail has %q, want %q", got, want)
	}
}

// decide decides the rollout's own request as the boss, who claims to have another role.
func (m *merge) decide(result string) {
	m.Helper()
	var s eventlog.Summary
	s.Add(m.events()...)
	d := spec.Decision{Reply: s.Approval.Reply, Result: result, PrincipalARN: "arn:aws:iam::111111111111:user/forged"}
	m.must(m.rolloutsAs(boss).Decide(m.ctx, m.id, d))
	m.advance()
}

func (m *merge) wantAnnouncedRunsClosed() {
	m.Helper()
	for _, e := range m.events() {
		if e.Type != eventlog.RunStarted {
			continue
		}
		if h := m.header(e.Run); h.Status != runlog.StatusClosed {
			m.Errorf("run %s is %s", e.Run, h.Status)
		}
	}
}

func TestAFrozenStepIsRecordedUnderItsAnnouncedID(t *testing.T) {
	p := newPipeline(t, false)
	p.freeze(productionAccount)

	m := p.merge("next", toBoth)

	m.wantStatus("FAILED frozen")
	m.wantAnnouncedRunsClosed()
	p.wantRecords(audit.Filter{}, ann+" deploy SUCCEEDED 111", ann+" deploy FAILED frozen 222")
	p.wantLive(productionAccount, "first")
}

// Every release closes a run that has a result, and none can plan a run without its request.
func TestARefusedRunHasItsResultAndNoRequestBeforeThePlannerSeesIt(t *testing.T) {
	s := newStaging(t, `{"type":"com.slipway.steps.destroy","environment":"staging"}`)
	s.must(s.begin(ann))

	_, runID := s.nextRun()

	h, err := s.plane.Log().Header(s.ctx, runID)
	s.must(err)
	if h.Result != runlog.ResultFailed {
		t.Errorf("the run has the result %q", h.Result)
	}
	if _, err := s.plane.Engine.Request(s.ctx, runID); !errors.Is(err, objectstore.ErrNotFound) {
		t.Errorf("reading its request returns %v", err)
	}
	s.wantRecords(audit.Filter{})

	// The janitor records it if its execution never starts.
	_, err = s.plane.Engine.Settle(s.ctx, runID)
	s.must(err)
	s.advanceTo("FAILED", 0)
	s.wantRecords(audit.Filter{}, ann+" destroy FAILED not_admitted 111")
}

func TestAFrozenStepIsRecordedWhileAnotherEnvironmentWaits(t *testing.T) {
	p := newPipeline(t, false)
	p.freeze(stagingAccount)

	p.merge("next", toBoth).wantStatus("RUNNING")

	p.wantRecords(audit.Filter{}, ann+" deploy FAILED frozen 111")
}

func TestAStepThatARuleRefusesIsRecorded(t *testing.T) {
	for step, want := range map[string]string{
		`{"type":"com.slipway.steps.destroy","environment":"staging"}`:                           "destroy FAILED not_admitted 111",
		`{"type":"com.slipway.steps.deploy","environment":"staging","options":{"replace":true}}`: "deploy FAILED not_admitted 111",
		`{"type":"com.slipway.steps.probe","url":"http://app.acme.test"}`:                        "rollout-step FAILED not_admitted 222 111",
	} {
		t.Run(want, func(t *testing.T) {
			p := newPipeline(t, false)
			p.policy(withNames(mergeRules))

			p.merge("next", toStaging, step).wantStatus("FAILED not_allowed")

			p.wantRecords(audit.Filter{By: "web-deploy"}, "web-deploy/ann "+want)
		})
	}
}

func TestAStepIsRecordedIfItsRuleIsRemovedMeanwhile(t *testing.T) {
	p := newPipeline(t, false)
	m := p.merge("next", approval, toStaging)
	p.policy(strings.Replace(mergeRules, stagingAccount, "333333333333", 1))

	m.decide(spec.Approve)

	m.wantStatus("FAILED not_allowed")
	p.wantRecords(audit.Filter{}, ann+" deploy FAILED not_admitted 111")
}

func TestARejectionIsRecorded(t *testing.T) {
	for want, steps := range map[string][]string{
		"deploy FAILED rejected 111 222":       {approval, toStaging, toProduction},
		"rollout-step FAILED rejected 222 111": {approval},
	} {
		t.Run(want, func(t *testing.T) {
			p := newPipeline(t, false)
			p.policy(withNames(mergeRules))

			p.merge("next", steps...).decide(spec.Reject)

			p.wantRecords(audit.Filter{}, "web-deploy/ann "+want+" -rollout:user/olivia")
			p.wantRecords(audit.Filter{ApprovedBy: "olivia"})
			p.wantLive(stagingAccount, "first")
		})
	}
}

func TestARolloutsApprovalIsCopiedAndDoesNotSatisfyARule(t *testing.T) {
	p := newPipeline(t, false)
	p.policy(withNames(mergeRules))
	m := p.merge("next", toStaging, approval, toProduction)

	m.decide(spec.Approve)
	m.wantStatus("RUNNING")
	p.wantLive(productionAccount, "first")

	m.approve()
	m.wantStatus("SUCCEEDED")
	approved := "web-deploy/ann deploy SUCCEEDED 222 +rollout:user/olivia +rule:user/olivia"
	p.wantRecords(audit.Filter{}, "web-deploy/ann deploy SUCCEEDED 111", approved)
	p.wantRecords(audit.Filter{ApprovedBy: "olivia"}, approved)
	p.wantRecords(audit.Filter{ApprovedBy: "forged"})
}

func TestAStepsOwnApprovalIsCopiedOnlyIntoItsRun(t *testing.T) {
	s := newStaging(t)
	s.must(s.beginNext(true, guardedStaging))
	s.advanceTo("SUCCEEDED", 1)
	s.must(s.beginNext(false, guardedStaging, toProduction))
	m := (&pipeline{staging: s}).follow()

	m.decide(spec.Approve)

	m.wantStatus("SUCCEEDED")
	s.wantRecords(audit.Filter{}, ann+" deploy SUCCEEDED 111 +rollout:"+boss, ann+" deploy SUCCEEDED 222")
}

func TestACallerCannotClaimARolesName(t *testing.T) {
	s := newStaging(t, `{"type":"com.slipway.steps.destroy","environment":"staging"}`)
	s.order.Origin.CallerARN = "arn:aws:iam::111111111111:role/forged"
	s.must(s.begin(ann))

	s.advanceTo("allows destroy", 0)

	s.wantRecords(audit.Filter{}, ann+" destroy FAILED not_admitted 111")
}

// crashingStore fails every write of the replay log once a number of them have succeeded, as if the function had crashed.
type crashingStore struct {
	objectstore.Store
	left *int
}

var errCrashed = errors.New("the function has crashed")

func (s crashingStore) Put(ctx context.Context, key string, body []byte, c objectstore.Condition) (string, error) {
	if !strings.Contains(key, "/journal/") {
		return s.Store.Put(ctx, key, body, c)
	}
	if *s.left--; *s.left < 0 {
		return "", errCrashed
	}
	return s.Store.Put(ctx, key, body, c)
}

func TestARefusalIsRecordedOnceAndDeploysNothingAfterACrash(t *testing.T) {
	for writes := range 5 {
		t.Run("", func(t *testing.T) {
			p := newPipeline(t, false)
			m := p.merge("next", approval, toStaging)
			m.must(m.rolloutsAs(boss).Decide(m.ctx, m.id, spec.Decision{Reply: "reply-1", Result: spec.Approve}))
			p.freeze(stagingAccount)

			// The responses of these turns are lost, so nothing executes their runs.
			objects := p.plane.Engine.Objects
			p.plane.Engine.Objects = crashingStore{objects, new(writes)}
			turn := durable.Input{Action: "advance", Rollout: m.id, Execution: m.execution}
			_, err := m.admitter.Do(m.ctx, turn)
			if err != nil && !errors.Is(err, errCrashed) {
				t.Fatal(err)
			}
			p.plane.Engine.Objects = objects
			_, err = m.admitter.Do(m.ctx, turn)
			m.must(err)
			p.policy(mergeRules)

			m.wantStatus("FAILED frozen")
			m.wantAnnouncedRunsClosed()
			p.wantRecords(audit.Filter{}, ann+" deploy FAILED frozen 111 +rollout:"+boss)
			p.wantLive(stagingAccount, "first")
		})
	}
}

func TestOnlyThoseWhoSeeAWaitingRunsStacksAreWarnedOfItsFreeze(t *testing.T) {
	p := newPipeline(t, false)
	m := p.merge("next", toProduction)
	warned := func(who string) bool {
		caller := p.as(who)
		_, warnings, err := runchanges.Waiting(p.ctx, caller, m.launched[0].RunID)
		p.must(err)
		return slices.ContainsFunc(warnings, func(d diag.Diagnostic) bool { return d.Code == codes.ApprovalFrozen })
	}
	if warned(ann) {
		t.Error("the requester is warned before the freeze")
	}

	p.freeze(productionAccount)
	for who, want := range map[string]bool{ann: true, boss: true, mallory: false} {
		if got := warned(who); got != want {
			t.Errorf("%s is warned: %v, want %v", who, got, want)
		}
	}
	m.must(m.review(decision.Reject))
}
