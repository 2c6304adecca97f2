package remote_test

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/rollouthost"
	decision "github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/isolated"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	boss = "AIDABOSS"
	// rules is the admission policy. Ann may deploy the app to two accounts, and her boss may approve those deploys. Mallory may do anything
	// to Mallory's own stacks.
	rules = `{"version":1,"rules":[
		{"principals":["` + ann + `"],"stacks":["web-*"],"accounts":["111111111111","222222222222"],"origins":["https://*.acme.test"],
			"functions":["arn:aws:lambda:*:333333333333:function:*"]},
		{"principals":["` + boss + `"],"stacks":["web-*"],"accounts":["*"],"commands":["approve"]},
		{"principals":["` + mallory + `"],"stacks":["hers"],"accounts":["*"],"commands":["deploy","approve"],"origins":["*://*"]}]}`

	toStaging    = `{"type":"com.slipway.steps.deploy","environment":"staging"}`
	approval     = `{"type":"com.gitlab.cd.steps.approval"}`
	toProduction = `{"type":"com.slipway.steps.deploy","environment":"production"}`
)

// staging is a test control plane with one rollout (a sequence of deploys to several environments). The rollout makes progress only when
// the test checks its status.
type staging struct {
	*world
	admitter      rollouthost.Admitter
	order         *spec.Order
	executionName string
	// crashes are errors to inject into the next runs. Each error ends one run's execution before its first step.
	crashes []string
}

func newStaging(t *testing.T, steps ...string) *staging {
	return stagingIn(newWorld(t), steps...)
}

func stagingIn(w *world, steps ...string) *staging {
	s := &staging{world: w, order: &spec.Order{ID: spec.NewID(time.Now()), CreatedAt: time.Now(), Organization: "1", ApprovalTimeout: 3600}}
	s.policy(rules)
	uploads := s.plane.Engine.Admission.(*admission.Desk)
	s.admitter = rollouthost.Admitter{Admission: uploads, Engine: &durable.Engine{Runs: s.plane.Engine, Site: rollouthost.Site{Admission: uploads}, Executions: s, Program: isolated.Here}}
	const services = `{"services":{"web":{}}}`
	s.must(format.Unmarshal([]byte(`{
		"flow":{"environments":{"staging":`+services+`,"production":`+services+`},"steps":[`+strings.Join(steps, ",")+`]},
		"environments":{"staging":{"account":"111111111111"},"production":{"account":"222222222222","region":"eu-west-1"}}}`), s.order))
	return s
}

func (s *staging) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *staging) refused(err error, why string) {
	s.Helper()
	if err == nil || !strings.Contains(err.Error(), why) {
		s.Errorf("it is met with %v, want %q", err, why)
	}
}

func (s *staging) Start(_ context.Context, name string, _ []byte) error {
	s.executionName = name
	return nil
}
func (*staging) Ending(context.Context, string) (string, error) { return "", nil }
func (*staging) Wake(context.Context, string) error             { return nil }

// StartExecution passes the message to the admission handler twice, to simulate a retried invocation.
func (s *staging) StartExecution(ctx context.Context, _ string, input []byte) error {
	payload := append([]byte(`{"action":"admit",`), input[1:]...)
	_, first := durable.Handle(ctx, payload, s.admitter.Do)
	_, second := durable.Handle(ctx, payload, s.admitter.Do)
	return errors.Join(first, second)
}

func (s *staging) rolloutsAs(who string) plane.Rollouts {
	p := s.as(who)
	p.StartRollout = s
	return p.Capabilities().Rollouts
}

func (s *staging) queries(who string) plane.RolloutQueries {
	p := s.as(who)
	p.StartRollout = s
	return p.Capabilities().RolloutQueries
}

func (s *staging) begin(who string) error {
	asm := s.synthesized(webApp())
	if s.order.Stacks == nil {
		s.order.Stacks = spec.StacksOf(asm)
	}
	return s.rolloutsAs(who).Begin(s.ctx, s.order, spec.Secrets{Parameters: map[string]map[string]map[string]string{"production": {"web": {"Secret": password}}}}, asm)
}

func (s *staging) approve(who string) error {
	return s.rolloutsAs(who).Decide(s.ctx, s.order.ID, spec.Decision{Reply: "reply-1", Result: spec.Approve, Name: "somebody", ID: "forged"})
}

func (s *staging) execute(execution, runID string) {
	s.Helper()
	if len(s.crashes) == 0 {
		s.must(s.world.StartExecution(s.ctx, execution, []byte(`{"runId":"`+runID+`"}`)))
		return
	}
	died := run.SettleOrder{RunID: runID, Dead: execution, Error: &run.Refusal{Error: s.crashes[0], Cause: "it has died"}}
	s.crashes = s.crashes[1:]
	_, err := s.plane.Engine.HandleJanitor(s.ctx, toJSON(s, run.SettleInput{Action: run.ActionSettle, RunID: runID, Asked: &died}))
	s.must(err)
}

// advanceTo runs the rollout until it waits or ends. It then checks the status or the failure, and the number of stacks.
func (s *staging) advanceTo(want string, stacks int) []eventlog.Event {
	s.Helper()
	type launch struct{ Execution, RunID string }
	for kind := ""; kind != "PARK" && kind != "ENDED"; {
		var next struct {
			Kind string
			launch
			Runs []launch
		}
		out, err := durable.Handle(s.ctx, toJSON(s, durable.Input{Action: "advance", Rollout: s.order.ID, Execution: s.executionName}), s.admitter.Do)
		s.must(errors.Join(err, format.Unmarshal(out, &next)))
		if kind = next.Kind; kind == "RUN" {
			next.Runs = []launch{next.launch}
		}
		for _, r := range next.Runs {
			s.execute(r.Execution, r.RunID)
		}
	}
	events, err := eventlog.Log{Store: s.plane.Log()}.Events(s.ctx, s.order.ID, 0)
	s.must(err)
	var now eventlog.Summary
	now.Add(events...)
	if !strings.Contains(string(toJSON(s, now)), want) || len(s.stateKeys()) != stacks {
		s.Fatalf("it stands at %s with %v, want %s", toJSON(s, now), s.stateKeys(), want)
	}
	return events
}

func TestThePolicyNamesTheApproversOfARollout(t *testing.T) {
	s := newStaging(t, toStaging, approval, toProduction)
	s.refused(s.begin("AIDANOBODY"), "no rule of this control plane's policy is for")
	s.must(s.begin(ann))
	s.refused(s.begin(mallory), "there is another rollout")
	s.advanceTo("WAITING", 1)
	s.refused(s.approve(ann), "allows approve")
	s.refused(s.approve(mallory), "is for stack web-app")
	s.refused(s.rolloutsAs(mallory).Cancel(s.ctx, s.order.ID, "m"), "is for stack web-app")
	s.must(s.approve(boss))
	reported := string(toJSON(t, s.advanceTo("SUCCEEDED", 2)))
	infos, err := s.plane.Engine.Objects.List(s.ctx, "", objectstore.Bounds{})
	s.must(err)
	for _, info := range infos {
		obj, _ := s.plane.Engine.Objects.Get(s.ctx, info.Key)
		reported += string(obj.Body)
	}
	if strings.Contains(reported, password) || strings.Contains(reported, "forged") || !strings.Contains(reported, "somebody as "+boss) {
		t.Errorf("got %v, want the verified approver, and neither the password nor the forged name", reported)
	}
	live, err := s.plane.Sandbox().List(s.ctx, sandbox.Filter{})
	s.must(err)
	if strings.Count(string(toJSON(t, live)), password) != 1 {
		t.Errorf("production has not got its secret alone: %v", live)
	}
}

func TestARolloutMayDoWhatItsCallerMayAtThatMoment(t *testing.T) {
	s := newStaging(t, toStaging, approval, toProduction)
	s.must(s.begin(ann))
	s.advanceTo("WAITING", 1)
	s.policy(strings.Replace(rules, `,"222222222222"`, "", 1))
	s.must(s.approve(boss))
	s.advanceTo("in account 222222222222", 1)
}

func TestCallersMayCancelTheirOwnRollouts(t *testing.T) {
	s := newStaging(t, approval)
	s.must(s.begin(mallory))
	s.advanceTo("WAITING", 0)
	s.must(s.rolloutsAs(mallory).Cancel(s.ctx, s.order.ID, "m"))
	s.advanceTo("m as "+mallory+" has cancelled", 0)
}

func TestWhatThePolicyForbidsEndsARolloutBeforeItsFirstStep(t *testing.T) {
	for step, why := range map[string]string{
		`{"type":"com.slipway.steps.destroy","environment":"staging"}`:                           "allows destroy",
		`{"type":"com.slipway.steps.deploy","environment":"staging","options":{"replace":true}}`: "the option replace",
		`{"type":"com.slipway.steps.probe","url":"http://app.acme.test"}`:                        "among its origins",
	} {
		s := newStaging(t, toStaging, step)
		s.must(s.begin(ann))
		s.advanceTo(why, 0)
	}
}

func TestATestOfAnOutputThatNoRuleAllowsIsRefusedBeforeTheDeploy(t *testing.T) {
	for kind, why := range map[string]string{"smoke": "has functions", "probe": "has origins"} {
		s := newStaging(t, toStaging, `{"type":"com.slipway.steps.`+kind+`","environment":"staging","service":"web","output":"Target"}`)
		s.policy(`{"version": 1, "rules": [{"principals": ["*"], "stacks": ["*"], "accounts": ["*"]}]}`)
		s.must(s.begin(ann))

		s.advanceTo(why, 0)
	}
}

func TestARunIsRepeatedOnlyAfterACrashAndNotForever(t *testing.T) {
	for name, test := range map[string]struct {
		deaths []string
		want   string
		stacks int
	}{
		"the planner crashes twice":          {[]string{"Runtime.ExitError", "Sandbox.Timedout"}, "SUCCEEDED", 1},
		"the planner crashes every time":     {slices.Repeat([]string{"Runtime.ExitError"}, 11), "the run was interrupted", 0},
		"somebody has stopped its execution": {[]string{"ABORTED"}, "the run was interrupted", 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStaging(t, toStaging)
			s.must(s.begin(ann))
			s.execute(s.nextRun()) // the step's plan
			s.crashes = test.deaths
			s.advanceTo(test.want, test.stacks)
			if len(s.crashes) > 0 {
				t.Errorf("the rollout has ended before the errors %v", s.crashes)
			}
		})
	}
}

func TestTheSweepLeavesTheRolloutsOfOtherModesAlone(t *testing.T) {
	s := newStaging(t, approval)
	s.must(s.begin(ann))
	// Neither rollout has a running execution, but Engine.Sweep must start one only for the second. The first rollout's events are not in
	// this control plane's run log, as if it had been started with --direct.
	for _, id := range []string{"261227095953269693", s.order.ID} {
		s.executionName = ""
		_, err := s.plane.Engine.Objects.Put(s.ctx, layout.RolloutFolder.Prefix()+"open/"+id, []byte(`{"version":1}`), objectstore.Condition{})
		s.must(errors.Join(err, s.admitter.Engine.Sweep(s.ctx)))
		if started := s.executionName != ""; started != (id == s.order.ID) {
			t.Errorf("for rollout %s the sweep has started %q", id, s.executionName)
		}
	}
}

func TestFalseClaimsInAnOrderGrantNoAccess(t *testing.T) {
	s := newStaging(t, `{"type":"own"}`)
	for f, why := range map[spec.Function]string{
		{Program: "true"}: "does not run its callers' programs",
		{ARN: "arn:aws:lambda:eu-west-1:111111111111:function:f"}: "among its functions",
		{ARN: "arn:aws:lambda:eu-west-1:333333333333:function:f"}: "a role of its account",
	} {
		s.order.Functions = map[string]spec.Function{"f": f}
		s.refused(s.begin(ann), why)
	}
	s.order.Functions = nil
	s.order.Callback = "https://other.test/.acme.test"
	s.refused(s.begin(ann), "among its origins")

	s.order.CreatedAt = s.order.CreatedAt.AddDate(1, 0, 0)
	s.refused(s.begin(ann), "dated in the future")
	s.order.CreatedAt = time.Now()

	// The rollout request claims a different stack name than the assembly has. The custom Starlark step below does not check the name, so
	// the control plane must detect the mismatch.
	s.order.Stacks[0].Name = "hers"
	s.order.Callback = ""
	s.order.Drivers = []rollout.Driver{{Name: "own", Source: "def deploy():\n  register('own', run = lambda *_: " +
		"gl_run('builtin://slipway.deploy', {'environment': 'staging', 'service': 'web'}).get('failure'))"}}
	s.must(s.begin(mallory))
	s.advanceTo("is for stack web-app", 0)
}

func TestARolloutsDeployWaitsForTheApprovalThatARuleDemands(t *testing.T) {
	s := newStaging(t, toStaging)
	s.policy(`{"version":1,"rules":[{"principals":["` + ann + `"],"stacks":["web-*"],"accounts":["*"],"commands":["deploy","approve"],"approval":{"by":["*"]}}]}`)
	s.must(s.begin(ann))
	s.execute(s.nextRun()) // the step's plan
	var next struct{ Execution, RunID string }
	next.Execution, next.RunID = s.nextRun()
	if current := s.opens(next.Execution, next.RunID); current.Kind != step.Wait {
		t.Fatalf("the run goes on with %s", current.Kind)
	}
	waitOfRollout := func() *eventlog.RunWait {
		log := eventlog.Log{Store: s.as(ann).Log()}
		events, err := log.Events(s.ctx, s.order.ID, 0)
		s.must(err)
		wait, err := log.RunWait(s.ctx, events)
		s.must(err)
		return wait
	}
	if wait := waitOfRollout(); wait == nil || wait.For != runlog.ForApproval || !strings.Contains(wait.Sentence().Plain, "slipway runs approve "+next.RunID) {
		t.Errorf("the rollout shows the wait %+v", wait)
	}
	review := func(who string) error {
		p := s.as(who)
		_, err := p.Capabilities().Queries.Review(s.ctx, next.RunID, "", decision.Decision{Verdict: decision.Approve})
		return err
	}
	s.refused(review(ann), "you requested it")
	s.must(review(boss))
	s.must(s.world.StartExecution(s.ctx, next.Execution, []byte(`{"runId":"`+next.RunID+`"}`)))
	if h := s.header(next.RunID); h.Result != runlog.ResultSucceeded || h.Audit.Rollout != s.order.ID || h.Audit.Principal != ann {
		t.Errorf("the run has ended as %s, with the audit record %+v", h.Result, h.Audit)
	}
	if wait := waitOfRollout(); wait != nil {
		t.Errorf("the rollout still shows the wait %+v", wait)
	}
}

// opens makes the first invocation of a run's execution, which ends before a wave or a wait.
func (s *staging) opens(execution, runID string) (step step.Step) {
	s.Helper()
	in := run.PlannerInput{Action: run.ActionOpen, RunID: runID, Execution: execution, Proceed: true}
	response, err := s.plane.Engine.HandlePlanner(s.ctx, toJSON(s, in))
	s.must(err)
	s.must(json.Unmarshal(response, &step))
	return step
}
