package remote_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// twoTeams returns a pipeline in which ann has rolled out twice, and then mallory has rolled out her own app to an environment "staging".
func twoTeams(t *testing.T) (p *pipeline, anns, mallorys string) {
	p = newPipeline(t, false)
	p.policy(rules)
	anns = p.merge("second", toStaging).id

	asm := p.synthesized(map[string]string{
		"manifest.json":     testfiles.Manifest(testfiles.Stack{ID: "web", Name: "hers", Template: "web.template.json"}),
		"web.template.json": `{"Resources":{"Jobs":{"Type":"AWS::SQS::Queue"}}}`,
	})
	p.nextRollout(func(o *spec.Order) { o.Stacks = spec.StacksOf(asm) })
	p.must(p.rolloutsAs(mallory).Begin(p.ctx, p.order, spec.Secrets{}, asm))
	p.follow().wantStatus("SUCCEEDED")
	return p, anns, p.order.ID
}

func TestATeamRevertsItsOwnEnvironment(t *testing.T) {
	p, _, _ := twoTeams(t)

	p.must(p.retryOrRevert(ann, nil, &spec.Revert{Environments: []string{"staging"}}))
	p.follow().wantStatus("SUCCEEDED")

	p.wantLive(stagingAccount, "first")
}

func TestTheLatestRolloutDependsOnTheCaller(t *testing.T) {
	p, anns, mallorys := twoTeams(t)
	p.policy(withRule(`"stacks":["other"]`))

	for who, want := range map[string]string{ann: anns, boss: anns, mallory: mallorys, bob: ""} {
		caller := p.as(who)
		caller.StartRollout = p.staging

		got, err := caller.Capabilities().Queries.LatestRollout(p.ctx)
		p.must(err)
		if got != want {
			t.Errorf("the latest rollout of the stacks of %s is %q, want %q", who, got, want)
		}
	}

	for who, want := range map[string]string{"AROAWEB:colleague": anns, mallory: mallorys, boss: ""} {
		got, err := eventlog.Log{Store: p.plane.Log()}.LatestOfRole(p.ctx, who)
		p.must(err)
		if got != want {
			t.Errorf("the latest rollout of the role of %s is %q, want %q", who, got, want)
		}
	}
}
