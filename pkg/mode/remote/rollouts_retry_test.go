package remote_test

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

func TestNoViewAdvisesARetryThatWouldBeRefused(t *testing.T) {
	p := newPipeline(t, false)
	p.freeze(productionAccount)
	m := p.merge("next", toStaging, toProduction)
	m.wantStatus("FAILED frozen")
	p.policy(mergeRules)

	check := func(want string) {
		t.Helper()
		review, err := p.queries(ann).Plans(p.ctx, m.id)
		p.must(err)
		if got := string(toJSON(t, review.CannotRetry)); !strings.Contains(got, want) {
			t.Errorf("the reason against a retry is %s, want %s", got, want)
		}

		advises := strings.Contains(string(toJSON(t, p.boardOf(p.caller(ann)))), "slipway rollout retry "+m.id)
		if advises != (review.CannotRetry == nil) {
			t.Errorf("the board advises the retry: %t", advises)
		}
	}
	check("null")

	p.must(p.retryOrRevert(ann, nil, &spec.Revert{Environments: []string{"staging"}}))
	p.follow().wantStatus("SUCCEEDED")
	check("staging has been reverted")
}
