package remote_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	decision "github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	stagingAccount    = "111111111111"
	productionAccount = "222222222222"

	// mergeRules lets ann deploy to both accounts. A deploy to production needs the approval of her boss.
	mergeRules = `{"version":1,"rules":[
		{"principals":["` + ann + `"],"stacks":["web-*"],"accounts":["` + stagingAccount + `"]},
		{"principals":["` + ann + `"],"stacks":["web-*"],"accounts":["` + productionAccount + `"],"approval":{"by":["` + boss + `"]}},
		{"principals":["` + boss + `"],"stacks":["web-*"],"accounts":["*"],"commands":["approve"]}]}`

	bakeProduction = `{"type":"com.slipway.steps.bake","environment":"production","alarms":["errors"],"seconds":2000000,"interval":2000000}`
	toBoth         = `{"type":"com.slipway.steps.deploy","environments":["staging","production"]}`
)

func revertingStage(steps ...string) string {
	return `{"type":"com.gitlab.cd.steps.stage","name":"last","on_failure":"revert","steps":[` + strings.Join(steps, ",") + `]}`
}

// pipeline is a control plane on which each merge starts a rollout. Its flows have "supersede" with the given value.
type pipeline struct {
	*staging
	supersede bool
	// firing is the state of every alarm.
	firing bool
	// waiting has the names of the executions whose runs wait.
	waiting sync.Map
}

// alarmSite reads the alarms of a pipeline.
type alarmSite struct {
	durable.Site
	of *pipeline
}

func (s alarmSite) Alarms(context.Context, *spec.Order, spec.Target) (spec.AlarmReader, error) {
	return func(_ context.Context, names []string, _ time.Time) ([]spec.Alarm, error) {
		if s.of.firing {
			return []spec.Alarm{{Name: names[0], State: spec.AlarmFiring, Fired: true, Raised: true}}, nil
		}
		return []spec.Alarm{{Name: names[0], State: spec.AlarmOK}}, nil
	}, nil
}

// unscaled hides that the sandbox's clock shortens waits, which would end a bake at once.
type unscaled struct{ clock.Clock }

// waitingExecutions keeps the runs that wait from being recovered. The test takes the place of their executions.
type waitingExecutions struct {
	run.Executions
	names *sync.Map
}

func (x waitingExecutions) Running(ctx context.Context, name string) (bool, error) {
	if _, waits := x.names.Load(name); waits {
		return true, nil
	}
	return x.Executions.Running(ctx, name)
}

// newPipeline returns a pipeline whose environments both have the version "first".
func newPipeline(t *testing.T, supersede bool) *pipeline {
	t.Parallel()
	p := &pipeline{staging: newStaging(t), supersede: supersede}
	p.admitter.Engine.Site = alarmSite{p.admitter.Engine.Site, p}

	engine := p.plane.Engine
	engine.Outside = nil // A run that has to wait returns without a pause.
	engine.Executions = waitingExecutions{engine.Executions, &p.waiting}
	engine.Clock = unscaled{engine.Clock}

	p.merge("first", toBoth).wantStatus("SUCCEEDED")
	p.policy(mergeRules)
	return p
}

// merge is one rollout of a pipeline.
type merge struct {
	*pipeline
	id, execution string
	// launched has the runs that the rollout's state machine waits for.
	launched []launch
}

type launch struct{ Execution, RunID string }

// merge rolls out an app whose topic has the given display name, until the rollout waits or ends.
func (p *pipeline) merge(value string, steps ...string) *merge {
	p.Helper()
	return p.mergeTemplate(topicTemplate("Topic", value), steps...)
}

func topicTemplate(logicalID, displayName string) string {
	return `{"Resources":{"` + logicalID + `":{"Type":"AWS::SNS::Topic","Properties":{"DisplayName":"` + displayName + `"}}}}`
}

// mergeTemplate is like merge, for any template.
func (p *pipeline) mergeTemplate(template string, steps ...string) *merge {
	p.Helper()
	asm := p.synthesized(map[string]string{
		"manifest.json":     testfiles.Manifest(testfiles.Stack{ID: "web", Name: "web-app", Template: "web.template.json"}),
		"web.template.json": template,
	})
	p.nextRollout(func(o *spec.Order) {
		var list any
		p.must(format.Unmarshal([]byte("["+strings.Join(steps, ",")+"]"), &list))
		flow := map[string]any{"environments": spec.Members(o.Flow, "environments"), "steps": list}
		if p.supersede {
			flow["supersede"] = true
		}
		o.Flow = flow
		o.Stacks = spec.StacksOf(asm)
	})

	caller := p.as(ann)
	caller.StartRollout = p.staging
	p.must(caller.Capabilities().Rollouts.Begin(p.ctx, p.order, spec.Secrets{}, asm))
	return p.follow()
}

// follow advances the rollout that was begun last.
func (p *pipeline) follow() *merge {
	p.Helper()
	m := &merge{pipeline: p, id: p.order.ID, execution: p.executionName}
	m.advance()
	return m
}

// advance plays the rollout's state machine until the rollout or one of its runs waits, or until it has ended.
func (m *merge) advance() {
	m.Helper()
	for {
		m.launched = slices.DeleteFunc(m.launched, m.finishes)
		if len(m.launched) > 0 {
			return
		}

		var next struct {
			Kind string
			launch
			Runs []launch
		}
		out, err := durable.Handle(m.ctx, toJSON(m, durable.Input{Action: "advance", Rollout: m.id, Execution: m.execution}), m.admitter.Do)
		m.must(errors.Join(err, format.Unmarshal(out, &next)))
		switch next.Kind {
		case "PARK", "ENDED":
			return
		case "RUN":
			m.launched = []launch{next.launch}
		case "RUNS":
			m.launched = next.Runs
		}
	}
}

// finishes executes a run, unless the run has to wait.
func (m *merge) finishes(l launch) bool {
	m.Helper()
	current := m.opens(l.Execution, l.RunID)
	h, err := m.plane.Log().Header(m.ctx, l.RunID)
	m.must(err)
	if current.Kind == step.Wait && h.Status == runlog.StatusNew {
		m.waiting.Store(l.Execution, true)
		return false
	}

	m.waiting.Delete(l.Execution)
	if h.Status != runlog.StatusClosed {
		m.execute(l.Execution, l.RunID)
	}
	return true
}

// review decides the first run that the rollout waits for, and does not advance the rollout.
func (m *merge) review(verdict string) error {
	m.Helper()
	if len(m.launched) == 0 {
		m.Fatalf("rollout %s has no run that waits: %s", m.id, toJSON(m, m.events()))
	}
	approver := m.as(boss)
	_, err := approver.Capabilities().Queries.Review(m.ctx, m.launched[0].RunID, "", decision.Decision{Verdict: verdict})
	return err
}

func (m *merge) approve() {
	m.Helper()
	m.must(m.review(decision.Approve))
	m.advance()
}

func (m *merge) events() []eventlog.Event {
	m.Helper()
	events, err := eventlog.Log{Store: m.plane.Log()}.Events(m.ctx, m.id, 0)
	m.must(err)
	return events
}

// wantStatus advances the rollout, and checks its status and its reason code, such as "FAILED stale".
func (m *merge) wantStatus(want string) {
	m.Helper()
	m.advance()

	var s eventlog.Summary
	s.Add(m.events()...)
	got := s.Status
	if s.Failure != nil {
		got += " " + strings.TrimPrefix(s.Failure.Reason, "com.slipway.reason.")
	}
	if got != want {
		m.Fatalf("rollout %s is %s, want %s: %s", m.id, got, want, toJSON(m, m.events()))
	}
}

func (m *merge) wantEvent(eventType, text string) {
	m.Helper()
	matches := func(e eventlog.Event) bool {
		return e.Type == eventType && strings.Contains(e.Message+e.Data.Error, text)
	}
	if !slices.ContainsFunc(m.events(), matches) {
		m.Errorf("rollout %s has no event %s with %q: %s", m.id, eventType, text, toJSON(m, m.events()))
	}
}

// wantWaitFor checks that the rollout waits for an older one, without having submitted its deploy.
func (m *merge) wantWaitFor(older *merge) {
	m.Helper()
	m.wantStatus("RUNNING")
	m.wantEvent(eventlog.Warned, "`slipway cancel "+older.id+"`")
	if len(m.launched) > 0 {
		m.Fatalf("rollout %s has submitted the runs %v", m.id, m.launched)
	}
}

// wantLive checks which merge an account runs.
func (p *pipeline) wantLive(account, want string) {
	p.Helper()
	live, err := p.plane.Sandbox().List(p.ctx, sandbox.Filter{Account: account})
	p.must(err)
	if got := string(toJSON(p, live)); !strings.Contains(got, `"DisplayName":"`+want+`"`) {
		p.Errorf("account %s has %s, want the merge %s", account, got, want)
	}
}

// wantListed checks the version and the status that `rollout list` shows for an environment.
func (p *pipeline) wantListed(environment, version, status string) {
	p.Helper()
	list, err := p.queries(ann).Versions(p.ctx)
	p.must(err)
	matches := func(d versions.Deployed) bool {
		return d.Environment == environment && d.Version == version && d.Status == status
	}
	if !slices.ContainsFunc(list, matches) {
		p.Errorf("the list is %+v, want %s at %s as %s", list, environment, version, status)
	}
}

// baking returns a rollout of the merge "bad", which has been approved and now bakes in production.
func (p *pipeline) baking() *merge {
	p.Helper()
	m := p.merge("bad", revertingStage(toProduction, bakeProduction))
	m.approve()
	p.wantLive(productionAccount, "bad")
	return m
}

func TestAVersionThatOnlyWaitsForItsApprovalEndsNoBake(t *testing.T) {
	p := newPipeline(t, false)
	bad := p.baking()
	next := p.merge("next", toProduction)
	bad.wantStatus("RUNNING")

	p.firing = true
	bad.advance()
	bad.wantEvent(eventlog.Warned, "`slipway cancel "+next.id+"`")
	p.wantListed("production", bad.id, versions.StatusUnhealthy)

	// The advice works.
	p.must(p.rolloutsAs(ann).Cancel(p.ctx, next.id, "ann"))
	next.wantStatus("FAILED cancelled")
	bad.advance()
	bad.approve()
	bad.wantStatus("FAILED alarm_fired")
	p.wantLive(productionAccount, "first")
}

func TestAStageIsRevertedAfterANewerDeployWasRejected(t *testing.T) {
	p := newPipeline(t, false)
	bad := p.baking()
	next := p.merge("next", toProduction)
	p.must(next.review(decision.Reject))
	next.advance()

	p.firing = true
	bad.advance()
	bad.approve()

	bad.wantEvent(eventlog.RevertSucceeded, "")
	p.wantLive(productionAccount, "first")
}

func TestARevertThatHasWaitedKeepsTheNewerVersion(t *testing.T) {
	p := newPipeline(t, false)
	bad := p.baking()
	next := p.merge("next", toProduction)
	p.firing = true
	bad.advance()

	next.approve()

	bad.wantStatus("FAILED alarm_fired")
	bad.wantEvent(eventlog.RevertFailed, "the newer rollout "+next.id)
	p.wantLive(productionAccount, "next")
}

func TestARevertThatANewerDeployPreventsIsReported(t *testing.T) {
	p := newPipeline(t, false)
	bad := p.baking()
	next := p.merge("next", toProduction)
	next.approve()

	bad.wantStatus("FAILED stale")
	bad.wantEvent(eventlog.Warned, "the revert of production is skipped, because the newer rollout "+next.id)
	p.wantLive(productionAccount, "next")
}

func TestWithoutTheSettingNoDeployIsSuperseded(t *testing.T) {
	p := newPipeline(t, false)
	one := p.merge("one", toProduction)
	p.merge("two", toProduction)

	one.approve()
	one.wantStatus("SUCCEEDED")
}

func TestThreeMergesThatWaitAtProductionNeedOneApproval(t *testing.T) {
	sample.Slow(t)
	for name, flow := range map[string][]string{
		"without stages": {toStaging, toProduction},
		"with stages":    {revertingStage(toStaging), strings.Replace(revertingStage(toProduction), "last", "production", 1)},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPipeline(t, true)
			one := p.merge("one", flow...)
			two := p.merge("two", flow...)
			three := p.merge("three", flow...)
			p.refused(one.review(decision.Approve), "superseded")

			one.wantStatus("PARTIAL superseded")
			three.approve()
			three.wantStatus("SUCCEEDED")
			two.wantStatus("PARTIAL superseded")

			p.wantLive(productionAccount, "three")
			p.wantListed("production", three.id, versions.StatusDeployed)
			p.refused(p.retryOrRevert(ann, &spec.Retry{Of: two.id, AllowStale: true}, nil), "a newer rollout has superseded it")

			// No superseded version counts as the previous one.
			p.must(p.retryOrRevert(ann, nil, &spec.Revert{Environments: []string{"production"}}))
			p.follow().approve()
			p.wantLive(productionAccount, "first")
		})
	}
}

func TestAMergeDuringABakeDoesNotPreventItsRevert(t *testing.T) {
	p := newPipeline(t, true)
	bad := p.baking()
	next := p.merge("next", toProduction)
	next.wantWaitFor(bad)

	// The revert waits for the rule's approval too, and is not superseded.
	p.firing = true
	bad.wantStatus("RUNNING alarm_fired")
	next.wantWaitFor(bad)
	bad.approve()
	bad.wantStatus("FAILED alarm_fired")
	p.wantLive(productionAccount, "first")

	next.advance()
	next.approve()
	next.wantStatus("SUCCEEDED")
	p.wantLive(productionAccount, "next")
}

func TestAMergeWaitsForABakeOutsideAStageUntilThatIsCancelled(t *testing.T) {
	p := newPipeline(t, true)
	older := p.merge("older", toProduction, bakeProduction)
	older.approve()
	next := p.merge("next", toProduction)
	next.wantWaitFor(older)

	p.must(p.rolloutsAs(ann).Cancel(p.ctx, older.id, "ann"))
	older.wantStatus("FAILED cancelled")
	next.advance()
	next.approve()
	p.wantLive(productionAccount, "next")
}

func TestAMergeWaitsForADeployThatHasNotAskedYetOrIsApproved(t *testing.T) {
	p := newPipeline(t, true)
	approved := p.merge("approved", toProduction)
	p.must(approved.review(decision.Approve))
	next := p.merge("next", toProduction)
	next.wantWaitFor(approved)
	approved.wantStatus("SUCCEEDED")

	// The rollout plans again, because its stack has changed. It then submits its deploy, which does not run yet.
	p.order.ID = next.id
	p.executionName = next.execution
	p.execute(p.nextRun())
	p.nextRun()
	last := p.merge("last", toProduction)
	last.wantWaitFor(next)

	next.advance()
	last.advance()
	next.wantStatus("PARTIAL superseded")
	last.approve()
	p.wantLive(productionAccount, "last")
}

func TestAMergeSupersedesNothingWhileAnotherEnvironmentOfItsStepIsHeld(t *testing.T) {
	p := newPipeline(t, true)
	older := p.merge("older", revertingStage(toBoth))
	next := p.merge("next", revertingStage(toBoth))
	next.wantWaitFor(older)

	older.approve()
	older.wantStatus("SUCCEEDED")
}

func TestAMergeThatNeverReachesProductionSupersedesNothing(t *testing.T) {
	p := newPipeline(t, true)
	older := p.merge("older", toStaging, toProduction)
	p.firing = true
	broken := p.merge("broken", toStaging, strings.Replace(bakeProduction, "production", "staging", 1), toProduction)
	broken.wantStatus("FAILED alarm_fired")

	older.approve()
	older.wantStatus("SUCCEEDED")
	p.wantLive(productionAccount, "older")
}

func TestARolloutThatIsOvertakenIsSupersededExceptByARevert(t *testing.T) {
	p := newPipeline(t, true)
	resume := func(m *merge) {
		p.must(p.rolloutsAs(boss).Decide(p.ctx, m.id, spec.Decision{Reply: "reply-1", Result: spec.Approve}))
	}

	slow := p.merge("slow", approval, toStaging)
	p.merge("fast", toStaging).wantStatus("SUCCEEDED")
	resume(slow)
	slow.wantStatus("PARTIAL superseded")

	late := p.merge("late", approval, toStaging)
	p.must(p.retryOrRevert(ann, nil, &spec.Revert{Environments: []string{"staging"}}))
	p.follow().wantStatus("SUCCEEDED")
	resume(late)
	late.wantStatus("FAILED stale")
	p.wantLive(stagingAccount, "first")
}
