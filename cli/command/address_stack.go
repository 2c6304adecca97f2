package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// This file resolves stack addresses for the commands that work on deployed stacks and otherwise need no app.

// addressBook finds the stacks and resources that a command line names. It runs the app only if an address needs that.
type addressBook struct {
	*stackSelector
	app *cdkApp
	// appFlags are the flags, such as --app and --context, with which the app is run.
	appFlags appFlags
	// pull reads the state file of a stack.
	pull func(ctx context.Context, within scope, stack string) ([]byte, error)

	// addressed caches the CDK app's stacks and resources, after the app was run to look up a name or a construct path.
	addressed *addressedApp
}

// lookUpStack converts an address (a stack's name or construct path) to a stack name. It also returns the account and region in which to
// look for the stack.
//
// If the address is the name of a known stack, the app is not run. Any other address is looked up in the app, because only the app can map
// a construct path to a stack name. If the app has no such path, the result is the name that the CDK would give the stack by default.
func (book *addressBook) lookUpStack(ctx context.Context, address string) (scope, string, error) {
	a := addrs.ParseStack(address)
	ref := runlog.StackRef{Account: a.Account, Region: a.Region, Name: a.DefaultName()}
	if a.IsPath() || !isKnownStack(ctx, book.plane, a.Name) {
		app, err := book.appForAddresses(ctx, false)
		if err != nil && a.IsPath() {
			return book.scope, "", append(diag.From(err), diag.Diagnostic{
				Severity: diag.Error, Summary: "the construct path " + a.Name + " can't be looked up without the app",
				Next: "Use the stack's name instead. `slipway state list` shows the names.",
			})
		}
		var found []runlog.StackRef
		for _, s := range app.stacks {
			if a.Matches(refOf(s), s.DisplayName, s.ID) && (a.Name != s.Name || a.IsPath()) {
				found = append(found, refOf(s))
			}
		}
		if len(found) > 1 {
			return book.scope, "", usage(address+" matches several stacks of the app", "Use the stack's name. `slipway list --long` shows the names.")
		}
		if len(found) == 1 {
			ref = runlog.StackRef{Account: cmp.Or(found[0].Account, a.Account), Region: cmp.Or(found[0].Region, a.Region), Name: found[0].Name}
		}
	}
	within, err := book.scope.narrowed(address, ref)
	return within, ref.Name + a.Nested, err
}

// narrowed returns a copy of the scope that is limited to the account and region of the addressed stack. The stack's region overrides
// --region, just as the region in a CDK stack's env property does.
func (s scope) narrowed(address string, ref runlog.StackRef) (scope, error) {
	if s.account != "" && ref.Account != "" && ref.Account != s.account {
		return s, usage(fmt.Sprintf("stack %s is in account %s, and this command is limited to account %s", address, ref.Account, s.account),
			"Leave out --account and "+accountVariable+".")
	}
	s.account, s.region = cmp.Or(ref.Account, s.account), cmp.Or(ref.Region, s.region)
	return s, nil
}

// isKnownStack reports whether a stack with the given name has runs, state or a lock. It also returns true if a read fails, so that the
// command continues and reports the error itself.
func isKnownStack(ctx context.Context, plane Plane, name string) bool {
	runs, err := plane.Log().ListRuns(ctx, runlog.Filter{Stack: runlog.StackRef{Name: name}, Limit: 1})
	if err != nil || len(runs) > 0 || name == "" {
		return true
	}
	if plane.Capabilities().Reports != nil {
		return false
	}
	states := statesOf(plane)
	found, err := scope{}.deployed(ctx, states, name)
	if err == nil && len(found) == 0 {
		found, err = scope{}.locks(ctx, states, name)
	}
	return err != nil || len(found) > 0
}

// eachStack resolves each address to a stack name, and calls find with that name. The scope that find receives is limited to the address's
// account and region. eachStack returns all stacks that find returned, without duplicates. find gets the given Plane.
func (book *addressBook) eachStack(ctx context.Context, plane Plane, addresses []string, find func(scope, context.Context, Plane, []string) ([]*assembly.Stack, error)) (stacks []*assembly.Stack, err error) {
	for _, address := range addresses {
		within, name, err := book.lookUpStack(ctx, address)
		if err != nil {
			return nil, err
		}
		found, err := find(within, ctx, plane, []string{name})
		if err != nil {
			return nil, err
		}
		for _, s := range found {
			if !slices.ContainsFunc(stacks, func(other *assembly.Stack) bool { return refOf(other) == refOf(s) }) {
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
	resources []addrs.Resource
}

// appForAddresses runs the app, at most once per command. It bundles assets only if withResources is true. Resource addresses need the
// bundling, because some logical IDs depend on asset hashes.
func (book *addressBook) appForAddresses(ctx context.Context, withResources bool) (app addressedApp, err error) {
	if book.addressed != nil && (book.addressed.resources != nil || !withResources) {
		return *book.addressed, nil
	}
	err = book.app.inspect(ctx, book.plane, book.appFlags, withResources, func(asm *assembly.Assembly) {
		app.stacks = asm.Stacks
		if withResources {
			app.resources = book.declaredResources(asm, asm.Stacks)
		}
		book.addressed = &app
	})
	return app, err
}
