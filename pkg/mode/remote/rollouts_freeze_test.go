package remote_test

import (
	"strings"
	"testing"

	decision "github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
)

// freeze stores the pipeline's rules with a freeze of one account.
func (p *pipeline) freeze(account string) {
	p.Helper()
	freezes := `"freezes":[{"reason":"the winter sale","until":"2999-01-01T00:00:00Z","accounts":["` + account + `"]}],`
	p.policy(strings.Replace(mergeRules, `"rules"`, freezes+`"rules"`, 1))
}

func TestAFrozenStepRevertsNothingAndCanBeRetried(t *testing.T) {
	for name, refused := range map[string]func(*pipeline) *merge{
		"the freeze begins before the rollout": func(p *pipeline) *merge {
			p.freeze(productionAccount)
			return p.merge("next", revertingStage(toStaging, toProduction))
		},
		"it begins after the approval": func(p *pipeline) *merge {
			m := p.merge("next", revertingStage(toStaging, toProduction))
			p.must(m.review(decision.Approve))
			p.freeze(productionAccount)
			return m
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPipeline(t, false)
			first := p.order.ID

			m := refused(p)
			m.wantStatus("FAILED frozen")
			m.wantEvent(rollout.StepFailed, "frozen until 2999-01-01T00:00:00Z: the winter sale")
			p.wantLive(stagingAccount, "next")
			p.wantListed("staging", m.id, versions.StatusDeployed)
			p.wantListed("production", first, versions.StatusDeployed)

			p.policy(mergeRules)
			p.must(p.retryOrRevert(ann, &spec.Retry{Of: m.id}, nil))
			retry := p.follow()
			retry.approve()
			retry.wantStatus("SUCCEEDED")
			p.wantLive(productionAccount, "next")
		})
	}
}

func TestDuringAFreezeAMergeClaimsNothingAndABakeIsReverted(t *testing.T) {
	p := newPipeline(t, false)
	bad := p.baking()
	p.freeze(productionAccount)
	p.merge("next", toProduction).wantStatus("FAILED frozen")

	p.firing = true
	bad.advance()
	bad.approve()

	bad.wantEvent(eventlog.RevertSucceeded, "")
	p.wantLive(productionAccount, "first")
}

func TestAFrozenMergeSupersedesNothing(t *testing.T) {
	p := newPipeline(t, true)
	older := p.merge("older", toProduction)
	p.freeze(productionAccount)
	p.merge("next", toProduction).wantStatus("FAILED frozen")

	p.policy(mergeRules)
	older.approve()
	older.wantStatus("SUCCEEDED")
}

func TestAFrozenEnvironmentDoesNotHideTheFailureOfAnother(t *testing.T) {
	p := newPipeline(t, false)
	p.freeze(stagingAccount)
	m := p.merge("next", revertingStage(toBoth))

	p.must(m.review(decision.Reject))

	m.wantStatus("FAILED approval_denied")
}
