package remote_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	decision "github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// wantRefusals lets the janitor close the runs that record a refusal. It then checks each failed record of a principal.
func (s *staging) wantRefusals(who string, want ...string) {
	s.Helper()
	open, err := s.plane.Log().ListRuns(s.ctx, runlog.Filter{Open: true})
	s.must(err)
	for _, h := range open {
		if h.Result != "" {
			_, err = s.plane.Engine.Settle(s.ctx, h.RunID)
			s.must(err)
		}
	}

	found, err := audit.Search(s.ctx, s.plane.Engine.Objects, audit.Filter{By: who}, s.plane.Engine.Clock.Now())
	s.must(err)
	var got []string
	for _, h := range slices.DeleteFunc(found, func(h runlog.Header) bool { return h.Failure == nil }) {
		words := []string{string(h.Command), h.Failure.Code}
		for _, stack := range h.Audit.Stacks {
			words = append(words, stack.Account[:3])
		}
		got = append(got, strings.Join(words, " "))
	}

	slices.Sort(got)
	if !slices.Equal(got, want) {
		s.Errorf("the audit trail has %q for %s, want %q", got, who, want)
	}
}

func TestARolloutThatIsRefusedBeforeItBeginsIsRecordedOnce(t *testing.T) {
	p := newPipeline(t, false)
	p.nextRollout(func(*spec.Order) {})

	p.refused(p.begin("AIDANOBODY"), "no rule of this control plane's policy is for")
	p.refused(p.retryOrRevert(ann, nil, &spec.Revert{Environments: []string{"staging"}}), "can't be reverted")

	p.wantRefusals("AIDANOBODY", "rollout not_admitted 222 111")
	p.wantRefusals(ann, "rollout-revert revert_refused")
	if _, messages := p.notifications(); len(messages) > 0 {
		t.Errorf("the callers have got the errors, and the topic gets %q", messages)
	}
}

func TestADeniedDecisionOnARolloutIsRecorded(t *testing.T) {
	s := newStaging(t, approval, toProduction)
	s.must(s.begin(ann))
	s.advanceTo("WAITING", 0)

	s.refused(s.approve(mallory), "is for stack web-app")
	s.refused(s.rolloutsAs(mallory).Cancel(s.ctx, s.order.ID, "m"), "is for stack web-app")

	s.wantRefusals(mallory, "approve not_admitted 222 111", "cancel not_admitted 222 111")
	s.advanceTo("WAITING", 0)
	if _, messages := s.notifications(); len(messages) > 0 {
		t.Errorf("the rollout goes on, and the topic gets %q", messages)
	}
}

func TestADeniedDecisionOnARunIsRecorded(t *testing.T) {
	p := newPipeline(t, false)
	m := p.merge("next", toProduction)

	_, err := p.as(mallory).Capabilities().Queries.Review(p.ctx, m.launched[0].RunID, "m", decision.Decision{Verdict: decision.Approve})
	p.refused(err, "you may not review")
	p.refused(p.as(mallory).Cancel(p.ctx, m.launched[0].RunID, "m"), "that you may cancel")

	p.wantRefusals(mallory, "approve not_admitted 222", "cancel not_admitted 222")
}

// Anybody who may start an execution can name another caller's key in its input.
func TestAMessageThatWasNeverUploadedHasNoRecord(t *testing.T) {
	s := newStaging(t)
	key := admission.RolloutKey(boss, run.NewRunID(s.plane.Engine.Clock.Now()))

	out, err := durable.Handle(s.ctx, toJSON(s, durable.Input{Action: "admit", Upload: key}), s.admitter.Do)

	var next launch
	s.must(errors.Join(err, format.Unmarshal(out, &next)))
	if next.RunID != "" {
		t.Errorf("the run %s is started", next.RunID)
	}
	s.wantRefusals(boss)
}
