package scheduler

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/providers/pace"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// longestHold is the longest wait, in seconds, of a run that gets no rate limit tokens because other runs take them.
const longestHold = 15

// pace removes from a wave the operations that exceed the rate limit of a throttled service, or the request's width. cut is true if the
// width has excluded any. On a control plane, all runs in an account and region share the rate limits. Otherwise the limits are stored in
// the decision.
func (s *StackTurn) pace(ctx context.Context, due plan.Wave) (next plan.Wave, cut bool) {
	var left []string
	now := s.Now()
	decide := func(before map[string]plan.Pace) map[string]plan.Pace {
		learned := s.learn(before)
		next, s.Decision.Paces = s.paced(due, learned, now)
		if next, left = s.narrow(next); len(left) > 0 {
			// The excluded operations use no tokens.
			next, s.Decision.Paces = s.paced(next, learned, now)
		}
		return s.Decision.Paces
	}
	shared := runstore.SharedPaces{Objects: s.Objects, Clock: s.Clock, Account: s.Header.Stack.Account, Region: s.Header.Stack.Region}
	if !s.Mode.Distributed || !shared.Use(ctx, now, decide) {
		decide(s.Last.Paces)
	}
	s.Decision.Round.Unfinished = s.unfinishedRound(due, left)
	if s.Mode.Distributed && len(due.Start)+len(due.Poll) > 0 && len(next.Start)+len(next.Poll) == 0 {
		// Back off, because many runs may be waiting for the same token and each check invokes the planner function.
		s.Decision.Held = s.Last.Held + 1
		next.Wait = max(next.Wait, clock.Wall(s.Clock)(time.Duration(min(s.Decision.Held, longestHold))*time.Second))
	}
	return next, len(left) > 0
}

// paced applies rate limits to a wave. It returns the operations that may run, and the limits with their remaining tokens.
func (s *StackTurn) paced(next plan.Wave, by map[string]plan.Pace, now time.Time) (plan.Wave, map[string]plan.Pace) {
	return next.Paced(by,
		func(id string) string { return pace.Service(s.byID[id].Type) },
		func(id string) bool {
			op, known := s.Ops[id]
			return !known || retry.Due(op) || op.Status == runlog.OpIntent && op.Doubts > 0
		},
		now)
}

// learn adjusts the rate limits to the operations that have succeeded or were throttled since the last decision.
func (s *StackTurn) learn(before map[string]plan.Pace) map[string]plan.Pace {
	throttled := map[string]int{}
	taken := map[string]int{}
	known := collections.Set(slices.Concat(s.Last.Folded, s.Last.Pending))
	began := s.Now()
	for _, op := range s.Recent {
		// Count the operations that ended in the last wave, and those that it left open because of throttling.
		busy := op.Doubts > 0 && op.Doubt == provider.KindThrottled && op.Wave == s.Number-1
		if op.Kind != plan.KindResource || !busy && (!op.Status.Ended() || known[workingstate.AttemptKey(op)]) {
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
	maps.Copy(out, before)
	for service, p := range out {
		out[service] = p.Learn(throttled[service], taken[service], max(s.Now().Sub(began), time.Second))
	}
	return out
}
