package command

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// selectRuns returns the stacks whose runs are listed, if any, and sets f.resource. The argument and --stack each take a stack or a resource.
// An empty account or region of a stack matches all.
func selectRuns(ctx context.Context, b *backend, f *runsListFlags, args []string) ([]addrs.StackRef, error) {
	if len(args) > 0 {
		f.resource = args[0]
		if a := addrs.ParseStack(f.resource); f.Stack == "" && !a.IsPath() && locate.IsKnownStack(ctx, b.plane, a.Name+a.Nested) {
			f.Stack = f.resource
			f.resource = ""
		}
	}
	if f.Stack == "" {
		return nil, nil
	}

	places, err := placesOfRuns(ctx, b, f.Stack)
	if err != nil {
		return nil, err
	}
	if places[0].Chosen() {
		return chosenStacks(b, places), nil
	}

	stack := places[0].Stack
	if f.resource == "" && addrs.ParseStack(f.Stack).IsPath() && !locate.IsKnownStack(ctx, b.plane, stack.Name) && !f.audit.given() {
		f.resource = f.Stack
		return nil, nil
	}
	b.selector.Scope = b.addresses.ScopeOf(places[0])
	return []addrs.StackRef{{Region: stack.Region, Name: stack.Name}}, nil
}

// selectStageOrGlob takes an argument that no resource has matched for a Stage or a glob. It returns no stacks if it is neither. A resource
// comes first, because it needs no app, and because its path may look like a glob, as that of the route /{id} does.
func selectStageOrGlob(ctx context.Context, b *backend, f *runsListFlags) ([]addrs.StackRef, error) {
	places, err := placesOfRuns(ctx, b, f.resource)
	switch {
	case err == nil:
	case strings.Contains(f.resource, "*"):
		return nil, err
	case !strings.ContainsAny(f.resource, "/{[?") && diag.From(err)[0].Code == codes.StackNotFound:
		b.Streams.Notice("%s may be a Stage, which only the app knows. %s", f.resource, diag.From(err)[0].NextText())
	}
	if len(places) == 0 || !places[0].Chosen() {
		return nil, nil
	}

	f.Stack = f.resource
	f.resource = ""
	return chosenStacks(b, places), nil
}

func placesOfRuns(ctx context.Context, b *backend, address string) ([]locate.Place, error) {
	// Don't filter by region, because the user may have passed --region only to say where the control plane is.
	b.selector.Scope.Region = ""
	return b.addresses.Places(ctx, locate.Query{Several: true, Deployed: true}, address)
}

// chosenStacks returns the stacks of a Stage or a glob. An environment-agnostic stack has runs wherever it was deployed.
func chosenStacks(b *backend, places []locate.Place) []addrs.StackRef {
	return collections.Map(places, func(p locate.Place) addrs.StackRef {
		if p.Declared == nil {
			return p.Stack
		}
		return addrs.StackRef{Account: cmp.Or(p.Declared.Account, b.selector.Scope.Account), Region: p.Declared.Region, Name: p.Stack.Name}
	})
}

// isSelected reports whether one of the stacks of selectRuns matches a run's stack.
func isSelected(stacks []addrs.StackRef, of addrs.StackRef) bool {
	return slices.ContainsFunc(stacks, func(s addrs.StackRef) bool { return locate.IsAmong([]addrs.StackRef{of}, s) })
}

// orAllStacks returns the stacks, or the one filter that matches every stack if there are none.
func orAllStacks(stacks []addrs.StackRef) []addrs.StackRef {
	if len(stacks) == 0 {
		return []addrs.StackRef{{}}
	}
	return stacks
}
