package remote_test

import (
	"slices"
	"strings"
	"testing"

	decision "github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

const askFirst = `{"type":"com.gitlab.cd.steps.approval"}`

func (m *merge) wantStanding(want standing.Standing) {
	m.Helper()
	m.advance()

	s := eventlog.Summary{ID: m.id}
	s.Add(m.events()...)
	m.must(eventlog.Log{Store: m.plane.Log()}.Observe(m.ctx, &s, m.events(), m.plane.Engine.Clock.Now(), nil))
	if got := eventlog.StandingOf(s); got != want {
		m.Fatalf("rollout %s is %s, want %s: %s", m.id, got, want, toJSON(m, m.events()))
	}
}

// actionsOf returns what a caller can do about the rollout's own request.
func (m *merge) actionsOf(who string) standing.Actions {
	m.Helper()
	review, err := m.queries(who).Plans(m.ctx, m.id)
	m.must(err)
	return review.Actions
}

func TestARolloutHasTheStandingOfItsRun(t *testing.T) {
	for want, act := range map[standing.Standing]func(*merge) error{
		standing.NeedsApproval: func(*merge) error { return nil },
		standing.Rejected:      func(m *merge) error { return m.review(decision.Reject) },
		standing.Cancelled:     func(m *merge) error { return m.as(ann).Cancel(m.ctx, m.launched[0].RunID, "ann") },
	} {
		t.Run(string(want), func(t *testing.T) {
			m := newPipeline(t, false).merge("next", toProduction)

			m.must(act(m))

			m.wantStanding(want)
		})
	}
}

func TestAStackOnWhichNoRunHasBegunHasNotFailed(t *testing.T) {
	p := newPipeline(t, false)
	p.freeze(productionAccount)

	m := p.merge("next", toProduction)

	m.wantStanding(standing.Refused)
	events := m.events()
	failed := events[slices.IndexFunc(events, func(e eventlog.Event) bool { return e.Type == rollout.ServiceFailed })]
	if got := eventlog.StandingOfEvent(eventlog.Summary{}, failed); got != standing.NotBegun {
		t.Errorf("the stack is %s", got)
	}
}

func TestAFreezeRefusesTheApprovalOfARolloutAndKeepsItsRequestOpen(t *testing.T) {
	for name, steps := range map[string][]string{
		"an approval step":   {askFirst, toStaging},
		"a step's own level": {asking(toStaging)},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPipeline(t, false)
			m := p.merge("next", steps...)
			p.freeze(stagingAccount)

			p.refused(m.approveStep(), "stack web-app is frozen until 2999-01-01T00:00:00Z: the winter sale")
			m.wantStanding(standing.NeedsApproval)
			p.refused(m.actionsOf(boss).Check(true), "the winter sale")
			p.must(m.actionsOf(boss).Check(false))

			p.policy(mergeRules)
			p.must(m.actionsOf(boss).Check(true))
			p.must(m.approveStep())
			m.wantStanding(standing.Succeeded)
			p.wantLive(stagingAccount, "next")
		})
	}
}

func TestAFreezeOfOtherStacksLetsARolloutBeApproved(t *testing.T) {
	for name, steps := range map[string][]string{
		"they wait for the next approval": {askFirst, toStaging, askFirst, toProduction},
		"they are in a later step":        {asking(toStaging), toProduction},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPipeline(t, false)
			m := p.merge("next", steps...)
			p.freeze(productionAccount)

			p.must(m.actionsOf(boss).Check(true))
			p.must(m.approveStep())

			m.advance()
			p.wantLive(stagingAccount, "next")
		})
	}
}

func TestAFreezeDoesNotRefuseAnApprovalThatIsRepeated(t *testing.T) {
	p := newPipeline(t, false)
	m := p.merge("next", askFirst, toStaging)
	p.must(m.approveStep())

	p.freeze(stagingAccount)

	p.must(m.approveStep())
}

func TestARequesterWhomAFreezeExceptsCanBeApproved(t *testing.T) {
	p := newPipeline(t, false)
	m := p.merge("next", askFirst, toStaging)
	freezes := `"freezes":[{"reason":"the winter sale","until":"2999-01-01T00:00:00Z","except":["` + ann + `"]}],`
	p.policy(strings.Replace(mergeRules, `"rules"`, freezes+`"rules"`, 1))

	p.must(m.approveStep())

	m.wantStanding(standing.Succeeded)
}

func TestACallerWithoutTheRightIsOfferedNoDecision(t *testing.T) {
	p := newPipeline(t, false)
	m := p.merge("next", askFirst, toStaging)

	for _, approve := range []bool{true, false} {
		if err := m.actionsOf(ann).Check(approve); !codes.InError(err, codes.NotAdmitted) {
			t.Errorf("with approve=%t, the requester's decision gets %v", approve, err)
		}
	}

	p.freeze(stagingAccount)
	p.refused(m.actionsOf(ann).Check(true), "the winter sale")
}

func TestTheReviewOfARunSaysThatAFreezeRefusesItsApproval(t *testing.T) {
	p := newPipeline(t, false)
	m := p.merge("next", toProduction)
	p.freeze(productionAccount)

	asked, err := p.as(boss).Capabilities().Queries.Review(p.ctx, m.launched[0].RunID, "", decision.Decision{})
	p.must(err)

	p.refused(asked.Actions.Check(true), "the winter sale")
	p.must(asked.Actions.Check(false))
}
