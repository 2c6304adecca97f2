package planner

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	// concurrentPlans is how many stacks are planned at once.
	concurrentPlans = 16
	// fewStacks is the number of stacks up to which a deployment also prefetches the files that only a first deploy reads.
	fewStacks = 8
	// concurrentPrefetches is how many stacks have their files prefetched at once.
	concurrentPrefetches = 32
)

// draft is the plan of one stack and its nested stacks. It counts only if the values that it has read from earlier stacks are final.
type draft struct {
	// plan is nil if the stack has errors.
	plan  *Stack
	diags diag.Diagnostics
	err   error
	// layer has what the stack has read from earlier stacks, and what it will publish.
	layer *resolver.EarlierStacks
}

// drafts plans the stacks concurrently, each after those that it declares as dependencies. It stops at the failure of a store, so a draft
// may be nil.
func (planner Planner) drafts(ctx context.Context, at situation, req request.Request, stacks []request.Stack, earlier *resolver.EarlierStacks) []*draft {
	drafts := make([]*draft, len(stacks))
	if len(stacks) == 1 || at.command == runlog.CommandRollback { // The plan of a rollback writes.
		return drafts
	}
	known := earlier.Layer()
	for _, level := range levels(stacks) {
		var group errgroup.Group
		group.SetLimit(concurrentPlans)
		for _, i := range level {
			group.Go(func() error {
				drafts[i] = planner.draft(ctx, at, req, stacks[i], known)
				return nil
			})
		}
		_ = group.Wait() // The drafts have the errors.
		for _, i := range level {
			d := drafts[i]
			if d == nil || d.err != nil && resolver.MacroStillRunning(d.err) == nil {
				return drafts
			}
			known.Merge(d.layer)
		}
	}
	return drafts
}

// levels groups the indexes of stacks so that each stack is in a later group than its dependencies.
func levels(stacks []request.Stack) (groups [][]int) {
	after := map[string]int{}
	for i, s := range stacks {
		level := 0
		for _, id := range s.DependsOn {
			level = max(level, after[id])
		}
		if level == len(groups) {
			groups = append(groups, nil)
		}
		groups[level] = append(groups[level], i)
		after[s.ID()] = level + 1
	}
	return groups
}

// draft plans a stack in a new layer of earlier.
func (planner Planner) draft(ctx context.Context, at situation, req request.Request, s request.Stack, earlier *resolver.EarlierStacks) *draft {
	ctx = s.Acting(ctx, req.RunID)
	d := &draft{layer: earlier.Layer()}
	d.plan, d.diags, d.err = planner.family(ctx, at, req, s, d.layer)
	d.diags = inAccount(s, d.diags)
	if d.plan == nil || d.plan.undecided != "" {
		// The stack's outputs are unknown. Later stacks that read them must not fail because of that.
		planner.Facts.MarkPending(ctx, s, d.layer)
	}
	return d
}

// family plans a stack and its nested stacks, and adds what they will publish to earlier.
func (planner Planner) family(
	ctx context.Context, at situation, req request.Request, s request.Stack, earlier *resolver.EarlierStacks,
) (*Stack, diag.Diagnostics, error) {
	if diags, err := planner.judgePlan(ctx, beforeLoading, at, req, s, nil); err != nil || diags.HasErrors() {
		return nil, diags, err
	}
	req.Forecast.Replacements = planner.predicted[familyID(s.StackRef)]
	req.Forecast.Redeployed = planner.redeployed[familyID(s.StackRef)]
	p, diags, err := planner.planStack(ctx, at, req, s, earlier)
	switch {
	case err != nil:
		return nil, nil, err
	case p != nil && p.undecided != "":
		p, diags = notCompared(s, p)
		return p, diags, nil
	case diags.HasErrors() && p != nil && at.command == runlog.CommandDestroy: // Report all that is in the way at once.
		more, err := planner.planNested(ctx, req, s, p, earlier)
		return nil, append(diags, more...), err
	case diags.HasErrors():
		return nil, diags, nil
	}
	s.AccountPrefix = s.AccountPrefix || p.Occupant != "" // its nested stacks don't exist either
	p.announce(s, earlier)
	more, err := planner.planNested(ctx, req, s, p, earlier)
	if err != nil {
		return nil, nil, err
	}
	all := withNested([]*Stack{p})
	for _, one := range all {
		one.lateErrors = inAccount(s, one.lateErrors)
	}
	moves, err := planner.judgePlan(ctx, ofFamily, at, req, s, p)
	return p, slices.Concat(diags, more, moves), err
}

// runningMacros returns the error that names the running macros of all drafts, or nil if there are none.
func runningMacros(drafts []*draft) (all *resolver.MacroRunning) {
	for _, d := range drafts {
		if d == nil {
			continue
		}
		if running := resolver.MacroStillRunning(d.err); running != nil {
			if all == nil {
				all = &resolver.MacroRunning{Wait: running.Wait}
			}
			all.Stacks = append(all.Stacks, running.Stacks...)
			all.Wait = min(all.Wait, running.Wait)
		}
	}
	return all
}

// prefetchAll reads the files of all stacks in the background, so that a chain of dependencies does not take a round trip for each stack.
// The reads of ctx must be shared. wait returns when they have ended.
func (planner Planner) prefetchAll(ctx context.Context, stacks []request.Stack) (wait func()) {
	var reading, starting errgroup.Group
	reading.SetLimit(concurrentPrefetches)
	starting.Go(func() error {
		for _, s := range stacks {
			reading.Go(func() error {
				files := planner.States.Of(s.State())
				prefetch := files.AheadOfUpdate
				if len(stacks) <= fewStacks {
					prefetch = files.AheadOfPlan
				}
				template := planner.prefetchTemplate(ctx, s)
				ahead.Wait(prefetch(ctx))
				ahead.Wait(template)
				return nil
			})
		}
		return reading.Wait()
	})
	return func() { _ = starting.Wait() } // The plans report the errors of these reads.
}

// prefetch starts reading the template and the state of a stack in the background.
func (planner Planner) prefetch(ctx context.Context, s request.Stack) context.Context {
	return planner.States.Of(s.State()).AheadOfPlan(planner.prefetchTemplate(ctx, s))
}

func (planner Planner) prefetchTemplate(ctx context.Context, s request.Stack) context.Context {
	if s.TemplateKey == "" {
		return ctx
	}
	return ahead.Read(ctx, planner.Objects, s.TemplateKey)
}
