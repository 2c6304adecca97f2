package remote_test

import (
	"maps"
	"slices"
	"testing"

	decision "github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

const (
	refactorWithApproval = `{"principals":["` + ann + `"],"stacks":["web-*"],"accounts":["*"],"commands":["refactor"],"approval":{"by":["` + boss + `"]}}`
	deployWithApproval   = `{"principals":["` + ann + `"],"stacks":["web-*"],"accounts":["*"],"approval":{"by":["` + boss + `"]}}`
	deployAtOnce         = `{"principals":["` + ann + `"],"stacks":["web-*"],"accounts":["*"]}`
)

// renameTopic rolls out a version that renames the topic in production, and changes it.
func (p *pipeline) renameTopic() *merge {
	p.Helper()
	const step = `{"type":"com.slipway.steps.deploy","environment":"production","options":{"moves":{"web.Topic":"web.Alerts"}}}`
	p.policy(`{"version":1,"rules":[` + refactorWithApproval + `,` + deployWithApproval + `]}`)

	renamed := p.mergeTemplate(topicTemplate("Alerts", "second"), step)
	renamed.approve() // the moves
	renamed.approve() // the deploy
	renamed.wantStatus("SUCCEEDED")
	return renamed
}

// inProduction returns the physical IDs in the state of production, by their logical IDs.
func (p *pipeline) inProduction() map[string]string {
	p.Helper()
	i := slices.IndexFunc(p.order.Targets(), func(t spec.Target) bool { return t.Place.Account == productionAccount })
	engine := p.plane.Engine
	files, err := stackstate.New(engine.States, engine.Log).Find(p.ctx, p.order.Targets()[i].Place)
	p.must(err)
	record, _, _, err := files.LoadLenient(p.ctx)
	p.must(err)

	ids := map[string]string{}
	for id, r := range record.Resources {
		ids[id] = r.PhysicalID
	}
	return ids
}

func (p *pipeline) wantInProduction(want map[string]string) {
	p.Helper()
	if got := p.inProduction(); !maps.Equal(got, want) {
		p.Errorf("production has %v, want %v", got, want)
	}
}

func TestARevertAcrossARenameNeedsOneApproval(t *testing.T) {
	p := newPipeline(t, false)
	before := p.inProduction()
	p.renameTopic()

	revert := p.beginRevert("production")
	revert.approve()

	revert.wantStatus("SUCCEEDED")
	p.wantInProduction(before)
	p.wantLive(productionAccount, "first")
}

func TestARejectedRevertMovesNothing(t *testing.T) {
	p := newPipeline(t, false)
	renamed := p.renameTopic()
	before := p.inProduction()

	revert := p.beginRevert("production")
	p.must(revert.review(decision.Reject))
	revert.advance()

	p.wantInProduction(before)
	p.wantListed("production", renamed.id, versions.StatusDeployed)
}

func TestTheMovesOfARevertNeedTheApprovalOfARefactor(t *testing.T) {
	p := newPipeline(t, false)
	before := p.inProduction()
	p.renameTopic()
	p.policy(`{"version":1,"rules":[` + refactorWithApproval + `,` + deployAtOnce + `]}`)

	revert := p.beginRevert("production")
	revert.wantStatus("RUNNING")
	p.wantLive(productionAccount, "second")
	revert.approve()

	revert.wantStatus("SUCCEEDED")
	p.wantInProduction(before)
}

func TestARevertThatLosesDataNeedsOneApprovalOfItsRule(t *testing.T) {
	const withLogs = `{"Resources":{
		"Topic":{"Type":"AWS::SNS::Topic","Properties":{"DisplayName":"second"}},
		"Logs":{"Type":"AWS::Logs::LogGroup"}}}`

	for name, rule := range map[string]string{
		"the rule applies to any plan":     deployWithApproval,
		"the rule applies to another kind": `{"principals":["` + ann + `"],"stacks":["web-*"],"accounts":["*"]` + ifBroadening + `}`,
	} {
		t.Run(name, func(t *testing.T) {
			p := newPipeline(t, false)
			before := p.inProduction()
			p.policy(`{"version":1,"rules":[` + deployAtOnce + `]}`)
			p.mergeTemplate(withLogs, toProduction).wantStatus("SUCCEEDED")
			p.policy(`{"version":1,"rules":[` + rule + `]}`)

			revert := p.beginRevert("production")
			revert.wantStatus("RUNNING")
			p.wantLive(productionAccount, "second")
			revert.approve()

			revert.wantStatus("SUCCEEDED")
			p.wantInProduction(before)
		})
	}
}
