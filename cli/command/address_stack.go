package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/synth"
)

// This file resolves stack addresses for the commands that work on deployed stacks and otherwise need no app.

// lookUpStack converts an address (a stack's name or construct path) to a stack name. It also returns the account and region in which to
// look for the stack.
//
// If the address is the name of a known stack, the app is not run. Any other address is looked up in the app, because only the app can map
// a construct path to a stack name. If the app has no such path, the result is the name that the CDK would give the stack by default.
func (env *environment) lookUpStack(ctx context.Context, plane Plane, address string) (scope, string, error) {
	a := addrs.ParseStack(address)
	ref := runlog.StackRef{Account: a.Account, Region: a.Region, Name: a.DefaultName()}
	if a.IsPath() || !isKnownStack(ctx, plane, a.Name) {
		app, err := env.appForAddresses(ctx, plane, false)
		if err != nil && a.IsPath() {
			return env.scope, "", append(diag.From(err), diag.Diagnostic{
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
			return env.scope, "", usage(address+" matches several stacks of the app", "Use the stack's name. `slipway list --long` shows the names.")
		}
		if len(found) == 1 {
			ref = runlog.StackRef{Account: cmp.Or(found[0].Account, a.Account), Region: cmp.Or(found[0].Region, a.Region), Name: found[0].Name}
		}
	}
	within, err := env.scope.narrowed(address, ref)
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

// withStack is like withPlane, for a command that works on one deployed stack. It converts address (a stack's name or construct path) to
// the stack name that f receives. It also limits the command to that stack's account and region.
func (env *environment) withStack(ctx context.Context, global *globalFlags, address string, f func(plane Plane, name string) error) error {
	return env.withPlane(ctx, global, func(plane Plane) error {
		within, name, err := env.lookUpStack(ctx, plane, address)
		if err != nil {
			return err
		}
		env.scope = within
		return f(plane, name)
	})
}

// eachStack resolves each address to a stack name, and calls find with that name. The scope that find receives is limited to the address's
// account and region. eachStack returns all stacks that find returned, without duplicates.
func (env *environment) eachStack(ctx context.Context, plane Plane, addresses []string,
	find func(scope, context.Context, Plane, []string) ([]*assembly.Stack, error),
) (stacks []*assembly.Stack, err error) {
	for _, address := range addresses {
		within, name, err := env.lookUpStack(ctx, plane, address)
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

// errNoRun is wrapped by the error for an argument that matches no run.
var errNoRun = errors.New("no run")

// byRunOrStack looks up a command-line argument with the find callback. The argument may be a run ID, part of a run ID, or a stack
// address.
func byRunOrStack[T any](ctx context.Context, env *environment, plane Plane, word string, find func(scope, string) (T, error)) (found T, err error) {
	if a := addrs.ParseStack(word); !a.IsPath() && a.Name+a.Nested == word {
		if found, err = find(env.scope, word); !errors.Is(err, errNoRun) {
			return found, err
		}
	}
	within, name, err := env.lookUpStack(ctx, plane, word)
	if err != nil {
		return found, err
	}
	return find(within, name)
}

// addressedApp holds the CDK app's stacks and resources, so that a name or construct path on the command line can be looked up among them.
// It is empty if there is no app.
type addressedApp struct {
	stacks    []*assembly.Stack
	resources []addrs.Resource
}

// appForAddresses runs the app, at most once per command. It uses a temporary directory, because a deploy in another terminal may be
// reading cdk.out. It bundles assets only if withResources is true. Resource addresses need the bundling, because some logical IDs depend
// on asset hashes.
func (env *environment) appForAddresses(ctx context.Context, plane Plane, withResources bool) (app addressedApp, err error) {
	if env.addressed != nil && (env.addressed.resources != nil || !withResources) {
		return *env.addressed, nil
	}
	opts, err := env.synthOptions(ctx, plane, env.app.withoutFindings(), *env.global)
	if err != nil {
		return app, err
	}
	if command, _, err := synth.FindApp(opts); err != nil || command == "" {
		return app, err
	}
	if opts.Output, err = os.MkdirTemp("", "slipway-synth-"); err != nil {
		return app, err
	}
	defer os.RemoveAll(opts.Output)
	if !withResources {
		opts.Needed = noStacks
	}
	defer env.streams.Waiting("Looking up the address in the app", env.clock)()
	asm, err := synth.Run(ctx, opts)
	if err != nil {
		return app, err
	}
	app.stacks = asm.Stacks
	if withResources {
		app.resources = env.declaredResources(asm, asm.Stacks)
	}
	env.addressed = &app
	return app, nil
}
