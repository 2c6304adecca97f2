package locate

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// withoutApp returns the deployed stacks whose names a glob matches. It returns none for an address that may be one stack.
//
// Only the app knows which stacks a Stage has, because a stack may have any name. So a Stage and a glob over paths are refused, with the
// glob over names that probably means the same.
func (book *Addresses) withoutApp(ctx context.Context, a parsedAddress) ([]Place, error) {
	if a.Nested != "" || (!a.isGlob() && IsKnownStack(ctx, book.Plane, a.DefaultName())) {
		return nil, nil
	}
	known, err := book.knownStacks(ctx)
	if err != nil {
		return nil, err
	}

	if !a.isGlob() && slices.ContainsFunc(known, func(ref addrs.StackRef) bool { return ref.Name == a.DefaultName() }) {
		return nil, nil // Its runs have expired from the log of a control plane.
	}

	glob := strings.ReplaceAll(a.Name, "/", "-")
	if !a.isGlob() {
		glob += "-*"
	}
	within := Scope{Account: a.Account, Region: a.Region}
	found := slices.DeleteFunc(known, func(ref addrs.StackRef) bool { return !within.Has(ref) || !matchesGlob(glob, ref.Name) })

	switch {
	case len(found) == 0 && !a.isGlob():
		return nil, nil
	case len(found) == 0:
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "stack_not_found", Summary: fmt.Sprintf("no stack matches %q%s", a.text, book.Scope),
			Detail: "there is no app in this directory, so a glob matches the names of the deployed stacks",
		}}.WithNext(diag.Slipway("state list"), " shows the names.")
	case glob != a.Name:
		names := collections.SortUnique(collections.Map(found, func(ref addrs.StackRef) string { return ref.Name }))
		address := texts.ForShell(texts.JoinNonEmpty("/", a.Account, a.Region, glob))
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "stack_not_found", Summary: fmt.Sprintf("no stack matches %q%s", a.text, book.Scope),
			Detail: "only the app knows its Stages and construct paths, and there is no app in this directory",
			Next:   "Run the command in the app's directory, or write " + address + ", which selects " + Abridged(names) + ".",
		}}
	}
	return collections.Map(found, func(ref addrs.StackRef) Place { return Place{Stack: ref, Whole: true, matched: true} }), nil
}

// knownStacks returns the outermost stacks in the scope that have state, or a recent deploy. An interrupted first deploy may have left no state.
func (book *Addresses) knownStacks(ctx context.Context) ([]addrs.StackRef, error) {
	runs, err := book.Plane.Log().ListRuns(ctx, runlog.Filter{Limit: ListedRuns})
	if err != nil {
		return nil, fmt.Errorf("listing the runs: %w", err)
	}
	NewestFirst(runs)
	known := deployedStacks(runs)

	if book.Plane.Capabilities().Reports == nil {
		deployed, err := book.Scope.Deployed(ctx, StatesOf(book.Plane), "")
		if err != nil {
			return nil, err
		}
		known = append(known, Identities(deployed)...)
	} else {
		known = append(known, book.listedStacks(ctx)...)
	}

	known = slices.DeleteFunc(known, func(ref addrs.StackRef) bool {
		return ref.Name == "" || state.OutermostStack(ref.Name) != ref.Name || !book.Scope.Has(ref)
	})
	slices.SortFunc(known, stackgroup.Compare)
	return slices.Compact(known), book.unresponsive
}
