package scheduler

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestAStackThatDependsOnAnotherReliesOnWhatThatMayHaveMade(t *testing.T) {
	stack := func(dependsOn ...string) []request.Stack { return []request.Stack{{DependsOn: dependsOn}} }
	for _, c := range []struct {
		name   string
		header runlog.Header
		stacks []request.Stack
		want   bool
	}{
		{"it depends on another stack of its deployment", runlog.Header{RunID: "r", Root: "d"}, stack("Other"), true},
		{"it depends on none", runlog.Header{RunID: "r", Root: "d"}, stack(), false},
		{"it is deployed alone", runlog.Header{RunID: "r", Root: "r"}, stack("Other"), false},
	} {
		s := turnAt(1, nil)
		s.Header, s.Request.Stacks = c.header, c.stacks
		s.Header.StartedAt = throttledAt
		if got := s.writesBefore(s.byID["A"]); got.access != c.want || got.at.Equal(throttledAt) != c.want {
			t.Errorf("%s: writesBefore = %+v, want a recent change of access = %t", c.name, got, c.want)
		}
	}
}

func TestAPolicyThatIsAttachedLateIsNewToWhatFollows(t *testing.T) {
	byID := map[string]plan.Operation{
		"Role": {Type: "AWS::IAM::Role"}, "Policy": {Type: "AWS::IAM::Policy", DependsOn: []string{"Role"}}, "F": {DependsOn: []string{"Role"}},
	}
	s := turnAt(5, map[string]runlog.Op{})
	s.stackCache = &stackCache{byID: byID, attached: attachedTo(byID), working: &workingstate.State{Record: &state.Record{}}}
	before := s.accessWrites("F")
	s.Ops["Policy"] = runlog.Op{OpID: "Policy", Type: "AWS::IAM::Policy", Status: runlog.OpSucceeded}
	s.update([]runlog.Op{s.Ops["Policy"]})
	if before.access || !s.accessWrites("F").access {
		t.Errorf("%+v, then %+v", before, s.accessWrites("F"))
	}
}
