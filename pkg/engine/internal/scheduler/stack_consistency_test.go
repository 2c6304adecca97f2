package scheduler

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAStackReliesOnlyOnTheWritesThatWerePassedToIt(t *testing.T) {
	for name, passed := range map[string]provider.Writes{
		"nothing was written": {},
		"a queue was written": {Resource: throttledAt},
		"a role was written":  {Resource: throttledAt, Access: throttledAt},
	} {
		s := turnAt(1, nil)
		s.Header = runlog.Header{RunID: "r", Root: "d", StartedAt: throttledAt, Writes: passed}
		s.Request.Stacks = []request.Stack{{DependsOn: []string{"Other"}}}
		if got := s.writesBefore(s.byID["A"]); got != passed {
			t.Errorf("%s: writesBefore = %+v, want %+v", name, got, passed)
		}
	}
}

func TestAPolicyThatIsAttachedLateIsNewToWhatFollows(t *testing.T) {
	byID := map[string]plan.Operation{
		"Role": {Type: "AWS::IAM::Role"}, "Policy": {Type: "AWS::IAM::Policy", DependsOn: []string{"Role"}}, "F": {DependsOn: []string{"Role"}},
	}
	s := turnAt(5, map[string]runlog.Op{})
	s.stackCache = &stackCache{byID: byID, attached: attachedTo(byID), working: &workingstate.State{Record: &state.Record{}}}
	before := s.policyWrite("F")
	s.Ops["Policy"] = runlog.Op{OpID: "Policy", Kind: plan.KindResource, Type: "AWS::IAM::Policy", Status: runlog.OpSucceeded, FinishedAt: throttledAt}
	s.update([]runlog.Op{s.Ops["Policy"]})
	if !before.IsZero() || s.policyWrite("F").IsZero() {
		t.Errorf("%v, then %v", before, s.policyWrite("F"))
	}
}
