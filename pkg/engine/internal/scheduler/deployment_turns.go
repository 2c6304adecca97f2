package scheduler

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// TakeTurns makes the runs of each group of stacks wait for each other, including their deferred cleanups. p must have all its other
// dependencies. The new ones follow one order that agrees with those, so they close no cycle.
//
// A deploy with a limit of one stack also takes all stacks in the order of the request, as cdk does. Otherwise a stack would overtake
// those that have fewer dependents, or whose assets are still being published.
func TakeTurns(p plan.Plan, req request.Request, groups [][]addrs.StackRef) {
	own := func(s addrs.StackRef) string { return runstore.ChildRunID(req.SaltedRoot(), s.Name, s) }
	cleanup := func(s addrs.StackRef) string { return CleanupRun(req.SaltedRoot(), s) }
	var lines [][]string
	for _, stacks := range groups {
		lines = append(lines, slices.Concat(collections.Map(stacks, own), collections.Map(stacks, cleanup)))
	}
	if req.Command == runlog.CommandDeploy && req.Options.Stacks == 1 {
		lines = append(lines, collections.Map(req.Stacks, func(s request.Stack) string { return own(s.StackRef) }))
	}
	if len(lines) > 0 {
		lineUp(p, lines)
	}
}

// lineUp makes each operation whose ChildRun is in a line wait for the previous one of that line.
func lineUp(p plan.Plan, lines [][]string) {
	sorted := dependenciesFirst(p)
	for _, line := range lines {
		inLine := collections.Set(line)
		previous := ""
		for _, op := range sorted {
			if !inLine[op.ChildRun] {
				continue
			}
			if previous != "" && !slices.Contains(op.DependsOn, previous) {
				op.DependsOn = append(slices.Clip(op.DependsOn), previous)
			}
			previous = op.ID
		}
	}
}

// dependenciesFirst returns the operations in the order of the plan, except that each comes after those that it waits for.
func dependenciesFirst(p plan.Plan) (sorted []*plan.Operation) {
	unvisited := map[string]*plan.Operation{}
	for i, op := range p.Operations {
		unvisited[op.ID] = &p.Operations[i]
	}
	var visit func(id string)
	visit = func(id string) {
		op := unvisited[id]
		if op == nil {
			return
		}
		delete(unvisited, id)
		for _, dependency := range op.DependsOn {
			visit(dependency)
		}
		sorted = append(sorted, op)
	}
	// An asset may wait for the stack that creates its bucket, and must not move that stack to the front.
	for _, op := range p.Operations {
		if op.Kind == plan.KindStack {
			visit(op.ID)
		}
	}
	return sorted
}
