package remote_test

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestApprovalsInARowAreAllRecordedAlsoInARetry(t *testing.T) {
	p := newPipeline(t, false)
	m := p.merge("next", approval, toStaging, approval, approval, toProduction)
	for range 3 {
		m.decide(spec.Approve)
	}
	p.must(m.review("reject"))
	m.wantStatus("FAILED approval_denied")
	byBoss := " +rollout:" + boss
	p.wantRecords(audit.Filter{}, ann+" deploy SUCCEEDED 111"+byBoss, ann+" deploy FAILED rejected 222"+byBoss+byBoss+" -rule:"+boss)

	p.must(p.retryOrRevert(ann, &spec.Retry{Of: m.id}, nil))
	retry := p.follow()
	retry.decide(spec.Approve)
	retry.approve()

	retry.wantStatus("SUCCEEDED")
	got := collections.Map(p.records(audit.Filter{})[0].Audit.Reviews, func(r runlog.Review) string { return r.Rollout })
	if want := []string{m.id, retry.id, ""}; !slices.Equal(got, want) {
		t.Errorf("the retry's run has the approvals of %q, want %q", got, want)
	}
}

func TestARefusedTestStepNamesItsEnvironmentAndSendsNoMessageOfItsOwn(t *testing.T) {
	for name, step := range map[string]string{
		"smoke": `{"type":"com.slipway.steps.smoke","environment":"staging","service":"web","output":"Name"}`,
		"probe": `{"type":"com.slipway.steps.probe","environment":"staging","url":"http://app.acme.test"}`,
	} {
		t.Run(name, func(t *testing.T) {
			s := newStaging(t, toStaging, step, toProduction)
			s.must(s.begin(ann))

			(&pipeline{staging: s}).follow().wantStatus("FAILED not_allowed")

			refused := s.records(audit.Filter{Stack: addrs.StackRef{Account: productionAccount}})
			if len(refused) > 0 {
				t.Errorf("a record names production: %+v", refused[0].Audit)
			}
			if !slices.ContainsFunc(s.records(audit.Filter{}), func(h runlog.Header) bool { return h.Command == audit.RolloutStep }) {
				t.Error("the step has no record")
			}
			if _, messages := s.notifications(); len(messages) > 0 {
				t.Errorf("besides the end of the rollout, the topic gets %q", messages)
			}
		})
	}
}
