package scheduler

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

var throttledAt = time.Date(2026, 11, 29, 21, 0, 0, 0, time.UTC)

func turnAt(n int, ops map[string]runlog.Op) *StackTurn {
	return &StackTurn{
		Turn:       &Turn{Clock: clocktest.NewFake(throttledAt), Number: n, Ops: ops, Recent: slices.Collect(maps.Values(ops))},
		stackCache: &stackCache{byID: map[string]plan.Operation{"A": {ID: "A", Type: "AWS::SNS::Topic"}, "B": {ID: "B", Type: "AWS::SQS::Queue"}}},
	}
}

func TestWhichResultsSlowAServiceDown(t *testing.T) {
	began := throttledAt.Add(-time.Minute)
	op := func(fn func(*runlog.Op)) runlog.Op {
		o := runlog.Op{OpID: "A", Kind: plan.KindResource, Status: runlog.OpIntent, Doubts: 1, Doubt: provider.KindThrottled, Wave: 4, Attempt: 1, StartedAt: began}
		fn(&o)
		return o
	}
	for _, c := range []struct {
		name  string
		op    runlog.Op
		slows bool
	}{
		{"too busy to answer in the last wave", op(func(*runlog.Op) {}), true},
		{"too busy in an earlier wave", op(func(o *runlog.Op) { o.Wave = 3 }), false},
		{"it did not answer for another reason", op(func(o *runlog.Op) { o.Doubt = provider.KindUnavailable }), false},
		{"it has answered since", op(func(o *runlog.Op) { o.Doubts = 0 }), false},
		{"it has refused", op(func(o *runlog.Op) {
			o.Status, o.Doubts, o.Error = runlog.OpFailed, 0, &runlog.OpError{Kind: provider.KindThrottled}
		}), true},
		{"it has refused for another reason", op(func(o *runlog.Op) {
			o.Status, o.Doubts, o.Error = runlog.OpFailed, 0, &runlog.OpError{Kind: provider.KindInvalid}
		}), false},
		{"it has taken it", op(func(o *runlog.Op) { o.Status, o.Doubts = runlog.OpSucceeded, 0 }), false},
		{"an asset", op(func(o *runlog.Op) { o.Kind = plan.KindAsset }), false},
	} {
		paces := turnAt(5, map[string]runlog.Op{"A": c.op}).learn(nil)
		if p, slowed := paces["SNS"]; p.Limited() != c.slows || slowed != c.slows || len(paces) > 1 {
			t.Errorf("%s: got the paces %+v, want SNS limited = %t and no other service", c.name, paces, c.slows)
		}
	}
	folded := turnAt(5, map[string]runlog.Op{"A": op(func(o *runlog.Op) {
		o.Status, o.Doubts, o.Error = runlog.OpFailed, 0, &runlog.OpError{Kind: provider.KindThrottled}
	})})
	folded.Last.Folded = []string{"A#1"}
	if len(folded.learn(nil)) != 0 {
		t.Error("a refusal slows its service down twice")
	}
}

func TestACallThatIsRetriedWaitsForItsServiceAndAPollDoesNot(t *testing.T) {
	for _, c := range []struct {
		op   runlog.Op
		goes int
	}{{runlog.Op{Status: runlog.OpIntent, Doubts: 1}, 0}, {runlog.Op{Status: runlog.OpIntent}, 1}, {runlog.Op{Status: runlog.OpRunning, Doubts: 1}, 1}} {
		s := turnAt(5, map[string]runlog.Op{"A": c.op, "C": {OpID: "A", Kind: plan.KindResource, Status: runlog.OpSucceeded}})
		s.Last.Paces = map[string]plan.Pace{"SNS": {PerSecond: 1, At: throttledAt}}
		if got, _ := s.pace(t.Context(), plan.Wave{Poll: []string{"A"}}); len(got.Poll) != c.goes || s.Decision.Paces["SNS"].PerSecond != 2 {
			t.Errorf("%+v: %+v at %+v", c.op, got, s.Decision.Paces)
		}
	}
}

func TestNestedStacksAreNotWaitedForLongerThanUntilAPoll(t *testing.T) {
	for due, want := range map[time.Duration]int{2 * time.Second: 2, time.Hour: 5} {
		s := turnAt(5, nil)
		s.Last.Idle = 9
		if got := s.waitForNested(due).Seconds; got != want {
			t.Errorf("a poll in %s: it waits for %d seconds, want %d", due, got, want)
		}
	}
}
