package remote_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	decision "github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// asking gives a deploy step an approval level that each merge reaches.
func asking(step string) string {
	return strings.TrimSuffix(step, "}") + `,"options":{"requireApproval":"any-change"}}`
}

// wakeRecorder records the task tokens of the executions that are woken.
type wakeRecorder struct {
	durable.Executions
	tokens []string
}

func (x *wakeRecorder) Wake(_ context.Context, token string) error {
	x.tokens = append(x.tokens, token)
	return nil
}

func (p *pipeline) recordWakes() *wakeRecorder {
	woken := &wakeRecorder{Executions: p.admitter.Engine.Executions}
	p.admitter.Engine.Executions = woken
	return woken
}

// park lets the rollout's execution wait, with the rollout's ID as its task token.
func (m *merge) park() {
	m.Helper()
	_, err := m.admitter.Do(m.ctx, durable.Input{Action: "park", Rollout: m.id, Execution: m.execution, Token: m.id})
	m.must(err)
}

// approveStep approves the rollout's own request, and does not advance the rollout.
func (m *merge) approveStep() error {
	m.Helper()
	var reply string
	for _, e := range m.events() {
		if e.Data.Reply != "" {
			reply = e.Data.Reply
		}
	}
	return m.rolloutsAs(boss).Decide(m.ctx, m.id, spec.Decision{Reply: reply, Result: spec.Approve})
}

// wantEnding checks the result and the cause with which the function ends the rollout's execution.
func (m *merge) wantEnding(want string) {
	m.Helper()
	m.advance()

	var end struct{ Result, Cause string }
	out, err := durable.Handle(m.ctx, toJSON(m, durable.Input{Action: "advance", Rollout: m.id, Execution: m.execution}), m.admitter.Do)
	m.must(errors.Join(err, format.Unmarshal(out, &end)))
	cause, _, _ := strings.Cut(end.Cause, ". Run ")
	if got := strings.TrimSpace(end.Result + " " + cause); got != want {
		m.Errorf("the execution ends with %q, want %q", got, want)
	}
}

func TestAStepThatIsOvertakenAtItsOwnApprovalEnds(t *testing.T) {
	for _, parksFirst := range []bool{true, false} {
		t.Run(map[bool]string{true: "it waits before the claim", false: "it waits after the claim"}[parksFirst], func(t *testing.T) {
			p := newPipeline(t, true)
			woken := p.recordWakes()
			older := p.merge("older", revertingStage(asking(toStaging)))
			if parksFirst {
				older.park()
			}
			newer := p.merge("newer", revertingStage(asking(toStaging)))
			older.wantStatus("WAITING")

			p.must(newer.approveStep())
			newer.wantStatus("SUCCEEDED")
			if !parksFirst {
				older.park()
			}

			if !slices.Contains(woken.tokens, older.id) {
				t.Error("the older rollout's execution was not woken")
			}
			p.refused(older.approveStep(), "the newer rollout "+newer.id+" has overtaken its step")
			older.wantStatus("PARTIAL superseded")
			older.wantEnding("PARTIAL")
			p.wantLive(stagingAccount, "newer")
		})
	}
}

func TestAStepThatIsApprovedJustBeforeItIsOvertakenDeploysNothing(t *testing.T) {
	p := newPipeline(t, true)
	older := p.merge("older", asking(toStaging))
	p.must(older.approveStep())
	p.merge("newer", toStaging).wantStatus("SUCCEEDED")

	older.wantStatus("PARTIAL superseded")
	p.wantLive(stagingAccount, "newer")
}

func TestAStepIsOvertakenOnlyInAllItsEnvironments(t *testing.T) {
	for name, step := range map[string]string{"at once": toBoth, "in batches": strings.Replace(toBoth, "]", `],"parallel":1`, 1)} {
		t.Run(name, func(t *testing.T) {
			p := newPipeline(t, true)
			older := p.merge("older", asking(step))
			p.merge("staging", toStaging).wantStatus("SUCCEEDED")
			older.wantStatus("WAITING")

			p.merge("production", toProduction)
			older.wantStatus("PARTIAL superseded")
		})
	}
}

func TestOtherRequestsKeepWaitingAfterANewerDeploy(t *testing.T) {
	t.Run("an approval step", func(t *testing.T) {
		p := newPipeline(t, true)
		older := p.merge("older", approval, toStaging)
		p.merge("newer", toStaging).wantStatus("SUCCEEDED")
		older.wantStatus("WAITING")
	})

	t.Run("a flow without supersede", func(t *testing.T) {
		p := newPipeline(t, false)
		older := p.merge("older", asking(toStaging))
		p.merge("newer", toStaging).wantStatus("SUCCEEDED")
		older.wantStatus("WAITING")
	})

	t.Run("a revert", func(t *testing.T) {
		p := newPipeline(t, true)
		p.merge("second", toStaging).wantStatus("SUCCEEDED")
		p.must(p.retryOrRevert(ann, nil, &spec.Revert{Environments: []string{"staging"}, Review: true}))
		revert := p.follow()
		p.merge("newer", toStaging).wantStatus("SUCCEEDED")
		revert.wantStatus("WAITING")
	})
}

func TestARevertOvertakesNoStep(t *testing.T) {
	p := newPipeline(t, true)
	p.merge("second", toStaging).wantStatus("SUCCEEDED")
	older := p.merge("older", asking(toStaging))

	p.order.Flow = nil // The next order is a copy of this one.
	p.must(p.retryOrRevert(ann, nil, &spec.Revert{Environments: []string{"staging"}}))
	p.follow().wantStatus("SUCCEEDED")

	older.wantStatus("WAITING")
}

func TestTheCauseOfAnExecutionSaysThatARulesApproverHasRejected(t *testing.T) {
	p := newPipeline(t, true)
	m := p.merge("rejected", toProduction)
	p.must(m.review(decision.Reject))

	m.wantEnding("FAILED rejected: environment production, approval_denied")
}

func TestARevertAdvisesNoSecondCancellation(t *testing.T) {
	p := newPipeline(t, true)
	p.merge("second", toProduction).approve()
	waiting := p.merge("waiting", toProduction)
	revert := func() error { return p.retryOrRevert(ann, nil, &spec.Revert{Environments: []string{"production"}}) }
	p.refused(revert(), "has not changed it yet")

	p.must(p.rolloutsAs(ann).Cancel(p.ctx, waiting.id, "ann"))
	p.refused(revert(), "is stopping")

	waiting.wantEnding("FAILED cancelled: environment production, cancelled")
	p.must(revert())
}
