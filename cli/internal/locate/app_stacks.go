package locate

import (
	"context"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// This file finds the stacks for the commands that only read, and that default to the stacks of the app.

// AppStacks returns the app's stacks in the scope. It fails if there is no app, or if no stack is left.
func (book *Addresses) AppStacks(ctx context.Context) ([]*assembly.Stack, error) {
	app, err := book.AppForAddresses(ctx, false)
	if err != nil {
		return nil, err
	}
	const next = "Name a stack. `slipway state list` shows the stacks that have been deployed."
	if book.addressed == nil {
		return nil, refusal("invalid_usage", "no stack was named, and there is no app in this directory", next)
	}
	stacks := slices.DeleteFunc(slices.Clone(app.stacks), func(s *assembly.Stack) bool { return !book.Scope.Has(TargetOf(s, book.Home)) })
	if len(stacks) == 0 {
		return nil, refusal("stack_not_found", "the app has no stacks"+book.Scope.String(), next)
	}
	return stacks, nil
}

// Place is a stack that an address refers to, or in which the address may refer to a construct.
type Place struct {
	Stack runlog.StackRef
	// Path is the construct path of the outermost stack, or "" if it is not known.
	Path string
	// Whole is true if the address refers to the stack itself.
	Whole bool
}

// PlaceByName returns the stack whose name an address begins with, without running the app. It returns nil if no such stack is known.
func (book *Addresses) PlaceByName(ctx context.Context, address string) ([]Place, error) {
	a := addrs.ParseStack(strings.TrimSuffix(address, "/"))
	nested, inNested := cutResource(a.Nested)
	first, inFirst := cutResource(a.Name)
	if !IsKnownStack(ctx, book.Plane, first) {
		return nil, nil
	}
	return book.deployedPlace(ctx, address, a, first+nested, !inFirst && !inNested)
}

// Places returns the stacks for an address of a stack, a stage, a construct or a resource, or for a pattern of stacks. It runs the app.
func (book *Addresses) Places(ctx context.Context, address string) ([]Place, error) {
	a := addrs.ParseStack(strings.TrimSuffix(address, "/"))
	nested, inNested := cutResource(a.Nested)
	first, inFirst := cutResource(a.Name)
	app, err := book.AppForAddresses(ctx, false)
	if err != nil {
		return nil, err
	}
	var named, around, others []Place
	for _, s := range app.stacks {
		p := Place{Stack: TargetOf(s, book.Home), Path: s.DisplayName}
		if !book.Scope.Has(p.Stack) || !(Scope{Account: a.Account, Region: a.Region}).Has(p.Stack) {
			continue
		}
		matches, _ := doublestar.Match(a.Name, s.DisplayName) // A malformed pattern matches nothing.
		switch {
		case matches || a.Matches(p.Stack, s.DisplayName, s.ID) || strings.HasPrefix(s.DisplayName, a.Name+"/"):
			p.Stack.Name += nested
			p.Whole = !inNested
			named = append(named, p)
		case first == s.Name || strings.HasPrefix(a.Name, s.DisplayName+"/"):
			around = append(around, p)
		default:
			others = append(others, p)
		}
	}
	for _, places := range [][]Place{named, around, others} {
		if len(places) > 0 {
			return places, nil
		}
	}
	// Without the app, a stack of a stage has the name that the CDK gives it by default.
	for path := a.Name; strings.Contains(path, "/"); path = path[:strings.LastIndexByte(path, '/')] {
		if name := (addrs.Stack{Name: path}).DefaultName(); IsKnownStack(ctx, book.Plane, name) {
			return book.deployedPlace(ctx, address, a, name+nested, path == a.Name && !inNested)
		}
	}
	return book.deployedPlace(ctx, address, a, first+nested, !inFirst && !inNested)
}

// cutResource returns the part of an address before the first separator of a stack and a resource, and whether there is one.
func cutResource(address string) (stack string, found bool) {
	if i := strings.IndexAny(address, "/."); i >= 0 {
		return address[:i], true
	}
	return address, false
}

func (book *Addresses) deployedPlace(ctx context.Context, address string, a addrs.Stack, name string, whole bool) ([]Place, error) {
	within, err := book.Scope.Narrowed(address, runlog.StackRef{Account: a.Account, Region: a.Region})
	if err != nil {
		return nil, err
	}
	ref, err := within.deployedByName(ctx, book.Plane, name)
	if err != nil {
		return nil, err
	}
	ref.Name = name
	return []Place{{Stack: ref, Whole: whole}}, nil
}
