package remote_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/announce"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

const guardedStaging = `{"type":"com.slipway.steps.deploy","environment":"staging","options":{"requireApproval":"stateful"}}`

// beginNext starts another rollout with the given steps. Its app has a queue if withQueue is true.
func (s *staging) beginNext(withQueue bool, steps ...string) error {
	files := webApp()
	if withQueue {
		files["web.template.json"] = strings.Replace(files["web.template.json"], `"Resources": {`, `"Resources": {"Jobs": {"Type": "AWS::SQS::Queue"},`, 1)
	}
	return s.beginApp(files, steps...)
}

// beginApp starts another rollout of an app with the given steps.
func (s *staging) beginApp(files map[string]string, steps ...string) error {
	asm := s.synthesized(files)
	s.nextRollout(func(o *spec.Order) {
		var list any
		s.must(format.Unmarshal([]byte("["+strings.Join(steps, ",")+"]"), &list))
		o.Flow = map[string]any{"environments": spec.Members(o.Flow, "environments"), "steps": list}
		o.Stacks = spec.StacksOf(asm)
	})
	p := s.as(ann)
	p.StartRollout = s
	return p.Capabilities().Rollouts.Begin(s.ctx, s.order, spec.Secrets{}, asm)
}

// nextRun advances the rollout until it starts a run, which it returns unexecuted.
func (s *staging) nextRun() (execution, runID string) {
	s.Helper()
	var next struct{ Kind, Execution, RunID string }
	for next.Kind != "RUN" {
		out, err := durable.Handle(s.ctx, toJSON(s, durable.Input{Action: "advance", Rollout: s.order.ID, Execution: s.executionName}), s.admitter.Do)
		s.must(errors.Join(err, format.Unmarshal(out, &next)))
		if next.Kind == "PARK" || next.Kind == "ENDED" {
			s.Fatalf("the rollout goes on with %s, want a run", next.Kind)
		}
	}
	return next.Execution, next.RunID
}

func TestOnlyAnApproverReleasesAStepThatReachesItsLevel(t *testing.T) {
	s := newStaging(t)
	var notices []announce.Notice
	s.admitter.Engine.Notify = func(_ context.Context, n announce.Notice) { notices = append(notices, n) }
	s.must(s.beginNext(true, guardedStaging))
	s.advanceTo("SUCCEEDED", 1)
	s.must(s.beginNext(false, guardedStaging))
	s.advanceTo("WAITING", 1)
	if len(notices) != 1 || len(notices[0].Plans) != 1 || !strings.Contains(notices[0].Plans[0].Summary, "1 to delete") {
		t.Errorf("the approvers get %+v", notices)
	}
	review, err := s.queries(boss).Plans(s.ctx, s.order.ID)
	s.must(err)
	approve := spec.Decision{Reply: review.Reply, Result: spec.Approve}
	s.refused(s.rolloutsAs(ann).Decide(s.ctx, s.order.ID, approve), "allows approve")
	s.must(s.rolloutsAs(boss).Decide(s.ctx, s.order.ID, approve))
	s.advanceTo("SUCCEEDED", 1)
}

func TestALevelAppliesToTheCallsOfADriver(t *testing.T) {
	s := newStaging(t)
	s.must(s.beginNext(true, toStaging))
	s.advanceTo("SUCCEEDED", 1)
	s.order.Drivers = []rollout.Driver{{Name: "own.star", Source: `
def _own(step, environment, services, version_set, report):
    return gl_run("builtin://slipway.deploy", {"environment": "staging", "service": "web", "options": {"requireApproval": "stateful"}}).get("failure")

def deploy():
    register("com.example.own", run = _own)
`}}
	s.must(s.beginNext(false, `{"type":"com.example.own"}`))
	s.advanceTo("reaches the level stateful", 1)
}

func TestAStepIsJudgedAgainAfterAnOlderRolloutHasChangedItsStack(t *testing.T) {
	s := newStaging(t)
	s.must(s.beginNext(true, approval, toStaging))
	s.advanceTo("WAITING", 0)
	older := *s
	s.must(s.beginNext(false, guardedStaging))
	s.execute(s.nextRun()) // This plan only creates resources.
	older.must(older.approve(boss))
	older.advanceTo("SUCCEEDED", 1)
	s.advanceTo("reaches the level stateful", 1)
}
