package locate

import (
	"context"
	"errors"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// ToRollBack returns the stacks of some places that may have changes to revert. It also returns the names of the stacks that a glob or a
// Stage has selected, and that are not deployed. plane recovers interrupted runs, or only reports them.
func (book *Addresses) ToRollBack(ctx context.Context, plane Plane, places []Place, revertFailed bool) (stacks []*assembly.Stack, undeployed []string, err error) {
	stacks, err = EachStack(places, func(p Place) ([]*assembly.Stack, error) {
		if !p.Chosen() {
			return book.ScopeOf(p).Journaled(ctx, plane, []string{p.Stack.Name})
		}

		found, err := book.withChanges(ctx, plane, p, revertFailed)
		if errors.Is(err, errNoState) {
			undeployed = append(undeployed, p.Stack.Name)
			return nil, nil
		}
		return found, err
	})
	if err != nil {
		return nil, nil, err
	}

	book.addDependencies(stacks)
	return stacks, undeployed, nil
}

// withChanges is Scope.Journaled for a stack that the user has not named. It leaves out a stack whose rollback is complete, unless a run has
// its lock. The error wraps errNoState if the stack is not deployed.
func (book *Addresses) withChanges(ctx context.Context, plane Plane, p Place, revertFailed bool) ([]*assembly.Stack, error) {
	within := book.ScopeOf(p)
	found, err := within.Journaled(ctx, plane, []string{p.Stack.Name})
	if err != nil || len(found) == 0 {
		return nil, err
	}

	if plane.Capabilities().Reports != nil { // Only the run can read the journal.
		if book.isAt(ctx, addrs.Outermost(RefOf(found[0]))) {
			return found, nil
		}
		if book.unresponsive != nil {
			return nil, book.unresponsive
		}
		return nil, errNoState
	}

	states := StatesOf(plane)
	files, err := states.Find(ctx, RefOf(found[0]))
	if err != nil || !isRolledBack(ctx, files, revertFailed) {
		return found, err
	}
	if locks, err := within.Locks(ctx, states, p.Stack.Name); err != nil || len(locks) == 0 {
		return nil, err
	}
	return found, nil
}

// addDependencies gives deployed stacks the dependencies that the app has among them, also through stacks that are not selected. A rollback
// then reverts each consumer before the stacks that it uses. It does nothing unless an address has needed the app.
func (book *Addresses) addDependencies(stacks []*assembly.Stack) {
	if book.addressed == nil {
		return
	}

	deployedAs := func(declared *assembly.Stack) int {
		return slices.IndexFunc(stacks, func(s *assembly.Stack) bool { return RefOf(s) == TargetOf(declared, book.Home) })
	}
	for _, declared := range book.addressed.stacks {
		consumer := deployedAs(declared)
		if consumer < 0 {
			continue
		}

		used := declared.Dependencies()
		for i := 0; i < len(used); i++ {
			if producer := deployedAs(used[i]); producer >= 0 {
				stacks[consumer].DependsOn = append(stacks[consumer].DependsOn, labelAmong(stacks[producer], stacks))
				continue
			}
			for _, further := range used[i].Dependencies() {
				if !slices.Contains(used, further) {
					used = append(used, further)
				}
			}
		}
	}
}

// labelAmong returns what a request calls one of its stacks: the name, with the account and region if another stack has that name too.
func labelAmong(s *assembly.Stack, stacks []*assembly.Stack) string {
	if slices.ContainsFunc(stacks, func(other *assembly.Stack) bool { return other != s && other.Name == s.Name }) {
		return RefOf(s).String()
	}
	return s.Name
}
