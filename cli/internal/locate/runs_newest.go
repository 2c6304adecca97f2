package locate

import (
	"context"
	"fmt"
	"iter"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// FewRuns is how many runs a search lists first, if it usually needs only the newest one.
const FewRuns = 8

// Widening yields the limits for a search that lists few runs first, and more until it has found enough. The last one is most.
func Widening(first, most int) iter.Seq[int] {
	const growth = 4
	return func(yield func(int) bool) {
		for limit := first; limit < most; limit *= growth {
			if !yield(limit) {
				return
			}
		}
		yield(most)
	}
}

// newestRuns returns the newest runs of a stack, newest first. It stops before it has ListedRuns of them if they satisfy enough, and if
// they include a change in each account and region where the stack is deployed, so that an ambiguous name is still found. It then adds
// the older runs that have not ended.
//
// The caller of a control plane can't list the deployed stacks, and gets all ListedRuns. That run log lists them in one query.
func (s Scope) newestRuns(ctx context.Context, plane Plane, log runlog.Store, stack addrs.StackRef, enough func([]runlog.Header) bool) ([]runlog.Header, error) {
	list := func(f runlog.Filter) ([]runlog.Header, error) {
		f.Stack = stack
		runs, err := log.ListRuns(ctx, f)
		if err != nil {
			return nil, fmt.Errorf("listing the runs of stack %s: %w", stack.Name, err)
		}
		return runs, nil
	}
	if plane.Capabilities().Reports != nil {
		return list(runlog.Filter{Limit: ListedRuns})
	}

	listingOpen := parallel.Start(func() ([]runlog.Header, error) { return list(runlog.Filter{Open: true}) })
	defer listingOpen.Wait()
	within := Scope{Account: stack.Account, Region: stack.Region, StateAccount: s.StateAccount}
	listingStates := parallel.Start(func() ([]addrs.StateAddress, error) { return within.Deployed(ctx, StatesOf(plane), stack.Name) })
	defer listingStates.Wait()

	var runs []runlog.Header
	for limit := range Widening(FewRuns, ListedRuns) {
		var err error
		if runs, err = list(runlog.Filter{Limit: limit}); err != nil || len(runs) < limit {
			return runs, err
		}

		// A log may add older runs from another source, and those leave a gap.
		newest := runs[:limit]
		open, openErr := listingOpen.Result()
		deployed, statesErr := listingStates.Result()
		if openErr == nil && statesErr == nil && enough(newest) && haveChanges(deployed, newest) {
			return withOpen(newest, open), nil
		}
	}
	return runs, nil
}

// haveChanges reports whether the runs include a change of each of the stacks.
func haveChanges(stacks []addrs.StateAddress, runs []runlog.Header) bool {
	changed := collections.Map(Changes(runs), func(h runlog.Header) addrs.StackRef { return h.Stack })
	return !slices.ContainsFunc(stacks, func(at addrs.StateAddress) bool { return !IsAmong(changed, at.StackRef) })
}

// withOpen appends the runs that have not ended, unless they are among the newest ones.
func withOpen(newest, open []runlog.Header) []runlog.Header {
	older := slices.DeleteFunc(open, func(h runlog.Header) bool {
		return h.Status == runlog.StatusClosed || slices.ContainsFunc(newest, func(n runlog.Header) bool { return n.RunID == h.RunID })
	})
	return slices.Concat(newest, older)
}
