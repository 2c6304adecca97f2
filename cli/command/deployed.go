package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/internal/feature/diagnosis"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// deployedWithNames returns the deployed stacks, in any account and region, that share a name with one of the given stacks. With a control
// plane, the CLI can't list state and searches the run log instead. The run log has only recent runs.
func (sel *stackSelector) deployedWithNames(ctx context.Context, stacks []*assembly.Stack) (found []runlog.StackRef, err error) {
	var names []string
	for _, s := range stacks {
		names = append(names, s.Name)
	}
	if sel.plane.Capabilities().Reports == nil {
		states := statesOf(sel.plane)
		all, err := scope{stateAccount: sel.scope.stateAccount}.deployed(ctx, states, "")
		return slices.DeleteFunc(identities(all), func(ref runlog.StackRef) bool { return !slices.Contains(names, ref.Name) }), err
	}
	for _, name := range collections.SortUnique(names) {
		runs, err := sel.plane.Log().ListRuns(ctx, runlog.Filter{Stack: runlog.StackRef{Name: name}, Limit: listedRuns})
		if err != nil {
			return nil, fmt.Errorf("listing the runs of stack %s: %w", name, err)
		}
		found = append(found, deployedStacks(runs)...)
	}
	return found, nil
}

// targetOf returns the account and region to which a stack is deployed. An environment-agnostic stack gets the command's default account
// and region, which are in home.
func targetOf(s *assembly.Stack, home diagnosis.Home) runlog.StackRef {
	return runlog.StackRef{Account: cmp.Or(s.Account, home.Account), Region: state.Region(cmp.Or(s.Region, home.Region)), Name: s.Name}
}

// isAmong reports whether a stack is one of the deployed ones.
func isAmong(deployed []runlog.StackRef, ref runlog.StackRef) bool {
	return slices.ContainsFunc(deployed, func(at runlog.StackRef) bool {
		return at.Name == ref.Name && scope{account: ref.Account, region: ref.Region}.has(at)
	})
}

func describePlace(ref runlog.StackRef) string {
	return "account " + ref.Account + inRegion(ref.Region)
}
