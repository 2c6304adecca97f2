package locate

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/uniqueid"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// This file resolves the addresses of stacks, for every command that works on deployed stacks and otherwise needs no app.

// Query says what an address may refer to. The zero value accepts one stack.
type Query struct {
	// Several accepts a Stage, and a glob that matches several stacks.
	Several bool
	// Deployed is set, together with Several, if a glob matches the names of the deployed stacks where there is no app.
	Deployed bool
	// Contains is set, together with Several, if the address may refer to a construct or a resource. It reports whether the stack whose name
	// the address begins with has that construct. If not, the address may be the path of another stack, because stacks can contain stacks.
	Contains func(Place) (bool, error)
}

func (q Query) constructs() bool { return q.Contains != nil }

// Place is a stack that an address refers to, or in which the address may refer to a construct. The stack may not be deployed.
type Place struct {
	// Stack has no account or no region if the address, the app and the command's scope all leave it open.
	Stack addrs.StackRef
	// Declared is set if the stack was chosen from the app's stacks, as by a glob or a Stage. It is the outermost stack. Stack then has the
	// account and region to which the app deploys it.
	Declared *assembly.Stack
	// Whole is true if the address refers to the stack itself.
	Whole bool
	// matched is true if a glob has matched the stack's name without an app.
	matched bool
}

// Chosen reports whether a glob or a Stage has selected the stack, so that the user has not named it.
func (p Place) Chosen() bool { return p.Declared != nil || p.matched }

// Path returns the construct path of the outermost stack, or "" if it is not known.
func (p Place) Path() string {
	if p.Declared == nil {
		return ""
	}
	return p.Declared.DisplayName
}

// Places returns the stacks that the addresses refer to, at least one for each address. It tries these meanings of an address in turn:
//
//  1. The name of a known stack. Only this meaning needs no app.
//  2. The construct path or artifact ID of a stack of the app.
//  3. The name that the CDK gives the stack at that path by default, if such a stack is known.
//  4. A glob or a Stage of the app.
//
// Any other address is taken for a name, so that the command reports the missing stack or creates its state. With --preview, only the app's
// stacks count, because a permanent stack may have the name that is the path of the preview's stack.
func (book *Addresses) Places(ctx context.Context, q Query, addresses ...string) (all []Place, err error) {
	for _, address := range addresses {
		places, err := book.resolve(ctx, q, parseAddress(address, q))
		if err != nil {
			return nil, err
		}
		if len(places) > 1 && !q.Several {
			return nil, refusal("ambiguous_stack", address+" matches several stacks of the app", "Name one of them: "+Abridged(collections.Map(places, Place.Path))+".")
		}
		all = append(all, places...)
	}
	return all, nil
}

// OnePlace is Places for a command that works on one stack. It returns the scope in which to look for the stack, and the stack's name.
func (book *Addresses) OnePlace(ctx context.Context, address string) (Scope, string, error) {
	places, err := book.Places(ctx, Query{}, address)
	if err != nil {
		return book.Scope, "", err
	}
	return book.ScopeOf(places[0]), places[0].Stack.Name, nil
}

// AppPlaces returns the app's stacks in the scope, for a command line that names none. It fails if there is no app, or if no stack is left.
func (book *Addresses) AppPlaces(ctx context.Context) ([]Place, error) {
	app, err := book.AppForAddresses(ctx, false)
	if err != nil {
		return nil, append(diag.From(err), diag.Diagnostic{
			Severity: diag.Error, Code: "app_unavailable", Summary: "it is not known which stacks belong to this app",
		}.WithNext("Name a stack. The command then needs no app. ", diag.Slipway("state list"), " shows the names."))
	}
	next := diag.Say("Name a stack. ", diag.Slipway("state list"), " shows the stacks that have been deployed.")
	if book.addressed == nil {
		return nil, refusal("invalid_usage", "no stack was named, and there is no app in this directory", next)
	}
	places := book.inScope(app.stacks, Scope{})
	if len(places) == 0 {
		return nil, refusal("stack_not_found", "the app has no stacks"+book.Scope.String(), next)
	}
	return book.searchDeclared(ctx, places)
}

// ScopeOf returns the scope in which to look for the stack of a place.
func (book *Addresses) ScopeOf(p Place) Scope {
	return Scope{Account: p.Stack.Account, Region: p.Stack.Region, StateAccount: book.Scope.StateAccount}
}

// Pinned returns the stack of a place with its account and region. It fails if they are open, unless exactly one deployed stack fits.
func (book *Addresses) Pinned(ctx context.Context, p Place) (addrs.StackRef, error) {
	if p.Chosen() {
		return p.Stack, nil
	}
	ref, err := book.ScopeOf(p).deployedByName(ctx, book.Plane, p.Stack.Name)
	ref.Name = p.Stack.Name
	return ref, err
}

// EachStack returns the stacks that find returns for the places, without duplicates.
func EachStack(places []Place, find func(Place) ([]*assembly.Stack, error)) (stacks []*assembly.Stack, err error) {
	seen := map[addrs.StackRef]bool{}
	for _, p := range places {
		found, err := find(p)
		if err != nil {
			return nil, err
		}
		for _, s := range found {
			if !seen[RefOf(s)] {
				seen[RefOf(s)] = true
				stacks = append(stacks, s)
			}
		}
	}
	return stacks, nil
}

// parsedAddress is an address from the command line.
type parsedAddress struct {
	addrs.Stack
	text string
	// first is the beginning of Name that may be a stack's name, and inner is the beginning of Nested that names nested stacks. They are
	// shorter than those fields only if the address may refer to a construct.
	first, inner string
}

func parseAddress(text string, q Query) parsedAddress {
	if !q.constructs() {
		a := addrs.ParseStack(text)
		return parsedAddress{Stack: a, text: text, first: a.Name, inner: a.Nested}
	}
	a := addrs.ParseStack(strings.TrimSuffix(text, "/"))
	return parsedAddress{Stack: a, text: text, first: beforeResource(a.Name), inner: beforeResource(a.Nested)}
}

// beforeResource returns the part of an address before the first separator of a stack and a resource.
func beforeResource(address string) string {
	if i := strings.IndexAny(address, "/."); i >= 0 {
		return address[:i]
	}
	return address
}

// isGlob reports whether the address has the form of a glob. It may still be a construct path, such as that of the route /{id} of an API.
func (a parsedAddress) isGlob() bool { return strings.ContainsAny(a.Name, "*?[{") }

func (book *Addresses) resolve(ctx context.Context, q Query, a parsedAddress) ([]Place, error) {
	inPreview := book.AppFlags.Preview.Preview
	if !inPreview && !strings.Contains(a.first, "/") && IsKnownStack(ctx, book.Plane, a.first) {
		places, err := book.byName(ctx, a, addrs.StackRef{Name: a.first}, a.first == a.Name)
		if err != nil || places[0].Whole {
			return places, err
		}
		if found, err := q.Contains(places[0]); err != nil || found {
			return places, err
		}
	}
	app, err := book.AppForAddresses(ctx, false)
	if err != nil && (a.IsPath() || a.isGlob() || q.constructs() || inPreview) {
		return nil, append(diag.From(err), diag.Diagnostic{
			Severity: diag.Error, Code: "app_unavailable", Summary: a.Name + " can't be looked up without the app",
		}.WithNext("Use the stack's name instead. ", diag.Slipway("state list"), " shows the names."))
	}
	var places []Place
	mayBeConstruct := a.first != a.Name
	if q.Deployed && err == nil && book.addressed == nil && !inPreview && !mayBeConstruct {
		if places, err = book.withoutApp(ctx, a); err != nil || len(places) > 0 {
			return places, err
		}
	}
	if q.constructs() {
		places = book.constructInApp(ctx, a, app.stacks)
	} else if places, err = book.stacksInApp(ctx, q, a, app.stacks); err != nil {
		return nil, err
	}
	if len(places) > 0 {
		return book.searchDeclared(ctx, places)
	}
	if inPreview || (a.isGlob() && q.Several && !q.constructs()) {
		return nil, book.noMatch(a, app.stacks)
	}
	if !q.constructs() {
		return book.byName(ctx, a, addrs.StackRef{Name: a.DefaultName()}, true)
	}
	for path := a.Name; strings.Contains(path, "/"); path = path[:strings.LastIndexByte(path, '/')] {
		if name := (addrs.Stack{Name: path}).DefaultName(); IsKnownStack(ctx, book.Plane, name) {
			return book.byName(ctx, a, addrs.StackRef{Name: name}, path == a.Name)
		}
	}
	return book.byName(ctx, a, addrs.StackRef{Name: a.first}, a.first == a.Name)
}

// byName returns the one place of an address whose outermost stack is ref. whole is false if the address continues below that stack.
func (book *Addresses) byName(ctx context.Context, a parsedAddress, ref addrs.StackRef, whole bool) ([]Place, error) {
	within, err := book.Scope.Narrowed(a.text, addrs.StackRef{Account: cmp.Or(ref.Account, a.Account), Region: cmp.Or(ref.Region, a.Region)})
	if err != nil {
		return nil, err
	}
	if within, err = book.search(ctx, within, ref.Name); err != nil {
		return nil, err
	}
	ref = addrs.StackRef{Account: within.Account, Region: within.Region, Name: book.nestedName(ctx, ref.Name, a.inner)}
	return []Place{{Stack: ref, Whole: whole && a.inner == a.Nested}}, nil
}

// stacksInApp returns the app's stacks for an address that can't refer to a construct.
func (book *Addresses) stacksInApp(ctx context.Context, q Query, a parsedAddress, stacks []*assembly.Stack) ([]Place, error) {
	var atPath []addrs.StackRef
	isName := false
	for _, s := range stacks {
		switch {
		case !a.Matches(RefOf(s), s.DisplayName, s.ID):
		case a.Name == s.Name && !a.IsPath():
			isName = true
		default:
			atPath = append(atPath, RefOf(s))
		}
	}
	switch {
	case len(atPath) > 1:
		return nil, refusal("ambiguous_stack", a.text+" matches several stacks of the app",
			"Use the stack's name. ", diag.Slipway("list").Flags("--long"), " shows the names.")
	case len(atPath) == 1:
		return book.byName(ctx, a, atPath[0], true)
	case isName:
		return book.byName(ctx, a, addrs.StackRef{Name: a.Name}, true)
	}
	if isStage := RefuseStage(stacks, a.Name); isStage != nil && !q.Several && !IsKnownStack(ctx, book.Plane, a.DefaultName()) {
		return nil, isStage
	}
	places := book.choose(ctx, a, stacks, func(p Place) bool { return a.globMatches(p) || (q.Several && a.isAbove(p)) })
	if len(places) > 0 && a.IsPath() && !a.isGlob() && !book.AppFlags.Preview.Preview && IsKnownStack(ctx, book.Plane, a.DefaultName()) {
		return nil, nil
	}
	return places, nil
}

// constructInApp returns the app's stacks at or below an address. If there are none, it returns those that may contain the construct.
func (book *Addresses) constructInApp(ctx context.Context, a parsedAddress, stacks []*assembly.Stack) []Place {
	// A glob over paths comes before one over names, so '*' means the top-level stacks if the app has any.
	byPath := func(p Place) bool {
		return matchesGlob(a.Name, p.Path()) || a.Matches(p.Stack, p.Path(), p.Declared.ID) || a.isAbove(p)
	}
	for _, selects := range []func(Place) bool{byPath, a.globMatches} {
		if places := book.choose(ctx, a, stacks, selects); len(places) > 0 {
			return places
		}
	}
	var around, others []Place
	for _, p := range book.inScope(stacks, Scope{Account: a.Account, Region: a.Region}) {
		p.Whole = false
		if a.first == p.Stack.Name || strings.HasPrefix(a.Name, p.Path()+"/") {
			around = append(around, p)
		} else {
			others = append(others, p)
		}
	}
	if len(around) > 0 {
		return around
	}
	return others
}

// isAbove reports whether the address is a Stage, or another construct, that contains a stack of the app.
func (a parsedAddress) isAbove(p Place) bool { return strings.HasPrefix(p.Path(), a.Name+"/") }

// globMatches reports whether the address is a glob over the name, the construct path or the artifact ID of a stack of the app.
func (a parsedAddress) globMatches(p Place) bool {
	return a.isGlob() && slices.ContainsFunc([]string{p.Declared.Name, p.Path(), p.Declared.ID}, func(name string) bool { return matchesGlob(a.Name, name) })
}

func matchesGlob(glob, name string) bool {
	matches, _ := doublestar.Match(glob, name) // A malformed glob matches nothing.
	return matches
}

// choose returns the stacks in the scope that selects accepts, or their nested stacks if the address names one.
func (book *Addresses) choose(ctx context.Context, a parsedAddress, stacks []*assembly.Stack, selects func(Place) bool) (places []Place) {
	for _, p := range book.inScope(stacks, Scope{Account: a.Account, Region: a.Region}) {
		if selects(p) {
			p.Stack.Name = book.nestedName(ctx, p.Stack.Name, a.inner)
			p.Whole = a.inner == a.Nested
			places = append(places, p)
		}
	}
	return places
}

// inScope returns the stacks that are both in the command's scope and in the given one.
func (book *Addresses) inScope(stacks []*assembly.Stack, within Scope) (places []Place) {
	for _, s := range stacks {
		if ref := TargetOf(s, book.Home); book.Scope.Has(ref) && within.Has(ref) {
			places = append(places, Place{Stack: ref, Declared: s, Whole: true})
		}
	}
	return places
}

// noMatch returns the error for an address that only a stack of the app could match.
func (book *Addresses) noMatch(a parsedAddress, stacks []*assembly.Stack) error {
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "stack_not_found", Summary: fmt.Sprintf("no stack matches %q%s", a.text, book.Scope),
		Detail: "the app has " + cmp.Or(Abridged(collections.Map(stacks, func(s *assembly.Stack) string { return s.DisplayName })), "no stacks"),
	}.WithNext(diag.Slipway("list"), " shows the stacks.")
	if book.addressed == nil {
		d.Detail = "globs and --preview select among the stacks of an app, and there is no app in this directory"
		d = d.WithNext("Run the command in the app's directory, or give only a stack's name. ", diag.Slipway("state list"), " shows the names.")
	}
	return diag.Diagnostics{d}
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
