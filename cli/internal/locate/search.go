package locate

import (
	"cmp"
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// With a control plane, a stack's name means the control plane's account and the default region (Scope.Guess). A team's stacks are
// elsewhere, so a command that only reads goes on to look wherever its caller may.

// Purpose says what a command does with the stacks that it names.
type Purpose int

const (
	// ToFindRuns is the default. The run log has the runs of all accounts and regions, so it needs no search.
	ToFindRuns Purpose = iota
	// ToRead searches for a stack that is not deployed in the default place.
	ToRead
	// ToReadHistory is like ToRead, but a destroyed stack in the default place counts.
	ToReadHistory
	// ToChange never leaves the default place, and only names the stack's other addresses.
	ToChange
)

// search returns the scope in which a command looks for a stack.
func (book *Addresses) search(ctx context.Context, within Scope, name string) (Scope, error) {
	if book.Purpose == ToFindRuns || book.Plane.Capabilities().Queries == nil || (within.Account != "" && within.Region != "") {
		return within, nil
	}

	guessed, refused := within.Guess(ctx, book.Plane, name)
	switch {
	case refused == nil && book.isAt(ctx, guessed):
	case book.Purpose != ToChange:
		return book.narrowToListed(ctx, within, name)
	case refused == nil:
		book.adviseAddress(ctx, within, guessed)
	}
	return within, book.unresponsive
}

// searchDeclared searches for those stacks of the app that have no env, unless one of the places is deployed as it is.
func (book *Addresses) searchDeclared(ctx context.Context, places []Place) ([]Place, error) {
	scopeOf := func(p Place) Scope {
		return Scope{Account: cmp.Or(p.Declared.Account, book.Scope.Account), Region: cmp.Or(p.Declared.Region, book.Scope.Region)}
	}
	isOpen := func(p Place) bool { return p.Declared != nil && (scopeOf(p).Account == "" || scopeOf(p).Region == "") }
	if book.Purpose != ToRead || book.Plane.Capabilities().Queries == nil || !slices.ContainsFunc(places, isOpen) {
		return places, nil
	}
	if slices.ContainsFunc(places, func(p Place) bool { return book.isAt(ctx, addrs.Outermost(p.Stack)) }) {
		return places, nil
	}

	for i, p := range places {
		found, err := book.narrowToListed(ctx, scopeOf(p), p.Declared.Name)
		if err != nil {
			return nil, err
		}
		places[i].Stack.Account = cmp.Or(found.Account, p.Stack.Account)
		places[i].Stack.Region = cmp.Or(found.Region, p.Stack.Region)
	}
	return places, nil
}

// isAt reports whether a stack exists. It tries the run log first, because the list of stacks needs a run. After an error it is true, so
// that the command keeps its default.
func (book *Addresses) isAt(ctx context.Context, ref addrs.StackRef) bool {
	runs, err := book.Plane.Log().ListRuns(ctx, runlog.Filter{Stack: ref, Limit: recentRuns})
	if err != nil || len(deployedStacks(runs)) > 0 {
		return true
	}
	if book.Purpose == ToReadHistory && len(Changes(runs)) > 0 {
		return true
	}
	return IsAmong(book.listedStacks(ctx), ref)
}

func (book *Addresses) listedStacks(ctx context.Context) []addrs.StackRef {
	if book.Plane.Capabilities().Queries == nil {
		return nil
	}
	if book.listed == nil {
		// Without the list, the command tries its default and reports that error. That needs a control plane which responds.
		listed, err := book.listedByControlPlane(ctx)
		if codes.InError(err, codes.Unresponsive) {
			book.unresponsive = err
		}

		book.listed = &listed
	}
	return *book.listed
}

func (book *Addresses) listedWithName(ctx context.Context, within Scope, name string) []addrs.StackRef {
	return slices.DeleteFunc(slices.Clone(book.listedStacks(ctx)), func(ref addrs.StackRef) bool { return ref.Name != name || !within.Has(ref) })
}

// narrowToListed narrows a scope to the only stack of a name that the caller may see in it. It keeps the scope if there is none.
func (book *Addresses) narrowToListed(ctx context.Context, within Scope, name string) (Scope, error) {
	found := book.listedWithName(ctx, within, name)
	if len(found) == 0 {
		return within, book.unresponsive
	}
	if err := Unambiguous(name, found); err != nil {
		return within, withAddresses(err, found)
	}

	if !slices.Contains(book.announced, found[0]) {
		book.announced = append(book.announced, found[0])
		book.Streams.Notice("Found stack %s in %s.", name, DescribePlace(found[0]))
	}
	within.Account = found[0].Account
	within.Region = found[0].Region
	return within, nil
}

// adviseAddress names the places of a stack that is not deployed where the command is about to work.
func (book *Addresses) adviseAddress(ctx context.Context, within Scope, guessed addrs.StackRef) {
	if deployed := book.listedWithName(ctx, within, guessed.Name); len(deployed) > 0 {
		book.Streams.Notice("This command works in %s, but stack %s was deployed elsewhere. %s", DescribePlace(guessed), guessed.Name, addressAdvice(deployed))
	}
}

// withAddresses makes an error of Unambiguous advise addresses, because --region would also move the search for the control plane.
func withAddresses(ambiguous error, candidates []addrs.StackRef) error {
	list := diag.From(ambiguous)
	list[0].Next = addressAdvice(candidates)
	return list
}

func addressAdvice(candidates []addrs.StackRef) string {
	addresses := collections.Map(candidates, func(ref addrs.StackRef) string { return addrs.InCommand(ref) })
	return "Name it by its address: " + Abridged(collections.SortUnique(addresses)) + "."
}
