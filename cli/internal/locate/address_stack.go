package locate

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/cli/internal/cdkapp"
	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/internal/model/constructnames"
	"github.com/slipway-cdk/slipway/internal/model/uniqueid"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// This file resolves stack addresses for the commands that work on deployed stacks and otherwise need no app.

// Addresses finds the stacks and resources that a command line names. It runs the app only if an address needs that.
type Addresses struct {
	*Selector
	App *cdkapp.App
	// AppFlags are the flags, such as --app and --context, with which the app is run.
	AppFlags cdkapp.Flags
	// Pull reads the state file of a stack.
	Pull func(ctx context.Context, within Scope, stack string) ([]byte, error)

	// addressed caches the CDK app's stacks and resources, after the app was run to look up a name or a construct path.
	addressed *addressedApp
}

// LookUpStack converts an address (a stack's name or construct path) to a stack name. It also returns the account and region in which to
// look for the stack.
//
// If the address is the name of a known stack, the app is not run. Any other address is looked up in the app, because only the app can map
// a construct path to a stack name. If the app has no such path, the result is the name that the CDK would give the stack by default.
func (book *Addresses) LookUpStack(ctx context.Context, address string) (Scope, string, error) {
	a := addrs.ParseStack(address)
	ref := runlog.StackRef{Account: a.Account, Region: a.Region, Name: a.DefaultName()}
	if a.IsPath() || !IsKnownStack(ctx, book.Plane, a.Name) {
		app, err := book.AppForAddresses(ctx, false)
		if err != nil && a.IsPath() {
			return book.Scope, "", append(diag.From(err), diag.Diagnostic{
				Severity: diag.Error, Code: "app_unavailable", Summary: "the construct path " + a.Name + " can't be looked up without the app",
				Next: "Use the stack's name instead. `slipway state list` shows the names.",
			})
		}
		var found []runlog.StackRef
		for _, s := range app.stacks {
			if a.Matches(RefOf(s), s.DisplayName, s.ID) && (a.Name != s.Name || a.IsPath()) {
				found = append(found, RefOf(s))
			}
		}
		if len(found) > 1 {
			return book.Scope, "", refusal("ambiguous_stack", address+" matches several stacks of the app",
				"Use the stack's name. `slipway list --long` shows the names.")
		}
		if len(found) == 1 {
			ref = runlog.StackRef{Account: cmp.Or(found[0].Account, a.Account), Region: cmp.Or(found[0].Region, a.Region), Name: found[0].Name}
		}
	}
	within, err := book.Scope.Narrowed(address, ref)
	return within, book.nestedName(ctx, ref.Name, a.Nested), err
}

// nestedName appends the rest of an address, such as "~Auth", to a stack's name. It replaces the construct path of a nested stack with the
// logical ID, unless a stack is known under the name as it is.
func (book *Addresses) nestedName(ctx context.Context, name, nested string) string {
	for _, part := range strings.Split(nested, "~")[1:] {
		literal := state.NestedStackName(name, part)
		derived := state.NestedStackName(name, constructnames.NestedID(part))
		name = literal
		isID := part == uniqueid.Alphanumeric(part) && IsKnownStack(ctx, book.Plane, literal)
		if !isID && IsKnownStack(ctx, book.Plane, derived) {
			name = derived
		}
	}
	return name
}

// IsKnownStack reports whether a stack with the given name has runs, state or a lock. It also returns true if a read fails, so that the
// command continues and reports the error itself.
func IsKnownStack(ctx context.Context, plane Plane, name string) bool {
	runs, err := plane.Log().ListRuns(ctx, runlog.Filter{Stack: runlog.StackRef{Name: name}, Limit: 1})
	if err != nil || len(runs) > 0 || name == "" {
		return true
	}
	if plane.Capabilities().Reports != nil {
		return false
	}
	states := StatesOf(plane)
	found, err := Scope{}.Deployed(ctx, states, name)
	if err == nil && len(found) == 0 {
		found, err = Scope{}.Locks(ctx, states, name)
	}
	return err != nil || len(found) > 0
}

// EachStack resolves each address to a stack name, and calls find with that name. The scope that find receives is limited to the address's
// account and region. EachStack returns all stacks that find returned, without duplicates. find gets the given Plane.
func (book *Addresses) EachStack(ctx context.Context, plane Plane, addresses []string,
	find func(Scope, context.Context, Plane, []string) ([]*assembly.Stack, error),
) (stacks []*assembly.Stack, err error) {
	for _, address := range addresses {
		within, name, err := book.LookUpStack(ctx, address)
		if err != nil {
			return nil, err
		}
		found, err := find(within, ctx, plane, []string{name})
		if err != nil {
			return nil, err
		}
		for _, s := range found {
			if !slices.ContainsFunc(stacks, func(other *assembly.Stack) bool { return RefOf(other) == RefOf(s) }) {
				stacks = append(stacks, s)
			}
		}
	}
	return stacks, nil
}

// addressedApp holds the CDK app's stacks and resources, so that a name or construct path on the command line can be looked up among them.
// It is empty if there is no app.
type addressedApp struct {
	stacks    []*assembly.Stack
	Resources []addrs.Resource
}

// AppForAddresses runs the app, at most once per command. It bundles assets only if withResources is true. Resource addresses need the
// bundling, because some logical IDs depend on asset hashes.
func (book *Addresses) AppForAddresses(ctx context.Context, withResources bool) (app addressedApp, err error) {
	if book.addressed != nil && (book.addressed.Resources != nil || !withResources) {
		return *book.addressed, nil
	}
	err = book.App.Inspect(ctx, book.Plane, book.AppFlags, withResources, func(asm *assembly.Assembly) {
		app.stacks = asm.Stacks
		if withResources {
			app.Resources = book.DeclaredResources(asm, asm.Stacks)
		}
		book.addressed = &app
	})
	return app, err
}
