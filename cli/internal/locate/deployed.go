package locate

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/report/stacklist"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// DeployedWithNames returns the deployed stacks, in any account and region, that share a name with one of the given stacks. With a control
// plane, the CLI can't list state and searches the run log instead. Runs expire, so it asks the control plane if a stack has none there.
func (sel *Selector) DeployedWithNames(ctx context.Context, stacks []*assembly.Stack) (found []addrs.StackRef, err error) {
	var names []string
	for _, s := range stacks {
		names = append(names, s.Name)
	}
	if sel.Plane.Capabilities().Reports == nil {
		states := StatesOf(sel.Plane)
		all, err := Scope{StateAccount: sel.Scope.StateAccount}.Deployed(ctx, states, "")
		return slices.DeleteFunc(Identities(all), func(ref addrs.StackRef) bool { return !slices.Contains(names, ref.Name) }), err
	}

	var logged []addrs.StackRef
	for _, name := range collections.SortUnique(names) {
		runs, err := sel.Plane.Log().ListRuns(ctx, runlog.Filter{Stack: addrs.StackRef{Name: name}, Limit: ListedRuns})
		if err != nil {
			return nil, fmt.Errorf("listing the runs of stack %s: %w", name, err)
		}
		found = append(found, deployedStacks(runs)...)
		for _, h := range runs {
			if slices.Contains(deploying, h.Command) {
				logged = append(logged, h.Stack)
			}
		}
	}
	if !slices.ContainsFunc(stacks, func(s *assembly.Stack) bool { return !IsAmong(logged, TargetOf(s, sel.Home)) }) {
		return found, nil
	}

	listed, err := sel.listedByControlPlane(ctx)
	for _, ref := range listed {
		if slices.Contains(names, ref.Name) && !IsAmong(found, ref) {
			found = append(found, ref)
		}
	}
	return found, err
}

// listedByControlPlane returns the deployed stacks that the admission policy lets the caller access.
func (sel *Selector) listedByControlPlane(ctx context.Context) ([]addrs.StackRef, error) {
	list, err := sel.Plane.Capabilities().Queries.Stacks(ctx)
	if codes.InError(err, codes.NotAllowed) { // Such a caller can't deploy any stack either.
		return nil, nil
	}
	return collections.Map(list.Stacks, func(e stacklist.Entry) addrs.StackRef {
		return addrs.StackRef{Account: e.Account, Region: e.Region, Name: e.Stack}
	}), err
}

// TargetOf returns the account and region to which a stack is deployed. An environment-agnostic stack gets the command's default account
// and region, which are in home.
func TargetOf(s *assembly.Stack, home Home) addrs.StackRef {
	return addrs.StackRef{Account: cmp.Or(s.Account, home.Account), Region: partition.Region(cmp.Or(s.Region, home.Region)), Name: s.Name}
}

// IsAmong reports whether a stack is one of the deployed ones.
func IsAmong(deployed []addrs.StackRef, ref addrs.StackRef) bool {
	return slices.ContainsFunc(deployed, func(at addrs.StackRef) bool {
		return at.Name == ref.Name && Scope{Account: ref.Account, Region: ref.Region}.Has(at)
	})
}

// DescribePlace returns the account and region of a stack, for a message.
func DescribePlace(ref addrs.StackRef) string {
	return "account " + ref.Account + InRegion(ref.Region)
}
