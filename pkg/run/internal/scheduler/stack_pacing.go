package scheduler

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/provider/pace"
	"github.com/slipway-cdk/slipway/pkg/run/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// longestHold is the longest wait, in seconds, of a run whose tokens other runs keep taking.
const longestHold = 15

// pace holds back what would meet a service that has asked to slow down, and what the request's width has no room for. cut says that
// the width has left something out. On a control plane all runs of an account share the paces. Otherwise they are part of the decision.
func (s *StackTurn) pace(ctx context.Context, due plan.Wave) (next plan.Wave, cut bool) {
	var left []string
	now := s.Now()
	decide := func(before map[string]plan.Pace) map[string]plan.Pace {
		learned := s.learn(before)
		next, s.Decision.Paces = s.paced(due, learned, now)
		if next, left = s.narrow(next); len(left) > 0 {
			// What was left out uses no tokens.
			next, s.Decision.Paces = s.paced(next, learned, now)
		}
		return s.Decision.Paces
	}
	shared := runstore.SharedPaces{Objects: s.Objects, Account: s.Header.Stack.Account, Region: s.Header.Stack.Region}
	if !s.Tokens || !shared.Use(ctx, now, decide) {
		decide(s.Last.Paces)
	}
	s.Decision.Round.Unfinished = s.unfinishedRound(due, left)
	if s.Tokens && len(due.Start)+len(due.Poll) > 0 && len(next.Start)+len(next.Poll) == 0 {
		// Many runs may wait for the same token, and each look is an invocation of the planner.
		s.Decision.Held = s.Last.Held + 1
		next.Wait = max(next.Wait, clock.Wall(s.Clock)(time.Duration(min(s.Decision.Held, longestHold))*time.Second))
	}
	return next, len(left) > 0
}

// paced applies paces to a wave, and returns what is left of both.
func (s *StackTurn) paced(next plan.Wave, by map[string]plan.Pace, now time.Time) (plan.Wave, map[string]plan.Pace) {
	return next.Paced(by,
		func(id string) string { return pace.Service(s.byID[id].Type) },
		func(id string) bool {
			op, known := s.Ops[id]
			return !known || retry.Due(op) || op.Status == runlog.OpIntent && op.Doubts > 0
		},
		now)
}

// learn adjusts paces to what has ended since the last decision.
func (s *StackTurn) learn(before map[string]plan.Pace) map[string]plan.Pace {
	throttled, taken := map[string]int{}, map[string]int{}
	known := map[string]bool{}
	for _, key := range slices.Concat(s.Last.Folded, s.Last.Pending) {
		known[key] = true
	}
	began := s.Now()
	for _, op := range s.Recent {
		// What the last wave has ended, or left because its service was too busy.
		busy := op.Doubts > 0 && op.Doubt == provider.KindThrottled && op.Wave == s.Number-1
		if op.Kind != string(plan.KindResource) || !busy && (!op.Status.Ended() || known[workingstate.AttemptKey(op)]) {
			continue
		}
		known[workingstate.AttemptKey(op)] = true
		service := pace.Service(s.byID[op.OpID].Type)
		switch {
		case busy:
			throttled[service]++
		case op.Status == runlog.OpSucceeded:
			taken[service]++
		case op.Error != nil && op.Error.Kind == provider.KindThrottled:
			throttled[service]++
		}
		if op.StartedAt.Before(began) {
			began = op.StartedAt
		}
	}
	out := map[string]plan.Pace{}
	for _, service := range slices.Sorted(maps.Keys(throttled)) {
		out[service] = before[service]
	}
	for service, p := range before {
		out[service] = p
	}
	for service, p := range out {
		out[service] = p.Learn(throttled[service], taken[service], max(s.Now().Sub(began), time.Second))
	}
	return out
}
