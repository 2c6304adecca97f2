package locate

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/cli/internal/cdkapp"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Addresses finds the stacks and resources that a command line names. It runs the app only if an address needs that.
type Addresses struct {
	*Selector
	App *cdkapp.App
	// AppFlags are the flags, such as --app and --context, with which the app is run.
	AppFlags cdkapp.Flags
	// Pull reads the state file of a stack.
	Pull func(ctx context.Context, within Scope, stack string) ([]byte, error)

	// Purpose decides where a caller of a control plane finds a stack.
	Purpose Purpose

	// listed caches the stacks that the caller may see, and announced has those whose place was printed.
	listed    *[]addrs.StackRef
	announced []addrs.StackRef
	// unresponsive is the error of that list if the control plane has not responded.
	unresponsive error
	// addressed caches the CDK app's stacks and resources, after the app was run to look up a name or a construct path.
	addressed *addressedApp
}

// IsKnownStack reports whether a stack with the given name has runs, state or a lock. It also returns true if a read fails, so that the
// command continues and reports the error itself.
func IsKnownStack(ctx context.Context, plane Plane, name string) bool {
	// One listing finds most stacks, whereas the run log may have to be read to its end.
	if plane.Capabilities().Reports == nil {
		refs, err := plane.States().List(ctx)
		if err != nil || slices.ContainsFunc(refs, func(ref state.Ref) bool { return ref.Stack == name }) {
			return true
		}
	}

	runs, err := plane.Log().ListRuns(ctx, runlog.Filter{Stack: addrs.StackRef{Name: name}, Limit: 1})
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
