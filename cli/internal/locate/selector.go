// Package locate finds the stacks, resources and runs that a command line names.
//
//   - A Scope is an account and a region. Its methods find deployed stacks and their runs.
//   - A Selector chooses among the stacks of an app.
//   - A Filter chooses among the deployed stacks, if the command line names none.
//   - Addresses resolves the addresses of deployed stacks (Places) and of resources, and runs the app if it has to.
package locate

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// Plane executes a command's runs in one of the modes: --local, --direct or a control plane.
type Plane = plane.Plane

// Home is the default account and region of the user's commands.
type Home struct {
	Account, Region string
	// PlaneRegion is the region of the control plane, or "" without one.
	PlaneRegion string
}

// Selector chooses the stacks that a command works on.
type Selector struct {
	Streams *views.Streams
	// Plane is nil if the command works without one.
	Plane Plane
	// Scope limits the command to the stacks of an account or region.
	Scope Scope
	// Home has the default account and region for stacks.
	Home Home
}

// WithDefaultEnvironment returns the stack selection options with the default account and region filled in. These defaults apply to environment-agnostic
// stacks.
func (sel *Selector) WithDefaultEnvironment(opts assembly.SelectOptions) assembly.SelectOptions {
	opts.Home = sel.Home.Account
	opts.HomeRegion = sel.Home.Region
	return opts
}

// ChooseStacks returns the stacks that match the patterns. It prints a notice for each stack that it adds as a dependency or a dependent.
// If --account is given, environment-agnostic stacks are assigned to that account, and stacks of other accounts are left out.
func (sel *Selector) ChooseStacks(ctx context.Context, asm *assembly.Assembly, patterns []string, opts assembly.SelectOptions) ([]*assembly.Stack, error) {
	asm.AssignAccount(sel.Scope.Account)
	opts = sel.WithDefaultEnvironment(opts)
	// Ignore the error, because the second call of Select below returns it too.
	everywhere, _, _ := assembly.Select(asm, patterns, opts)
	opts.Account = sel.Scope.Account
	opts.Unambiguous = true
	if sel.Plane != nil {
		var err error
		if opts.Home, _, err = sel.Plane.Identity(ctx); err != nil {
			return nil, err
		}
	}
	selected, added, err := sel.Select(asm, patterns, opts)
	if err != nil {
		return nil, err
	}
	var leftOut []string
	for _, s := range everywhere {
		if opts.Account != "" && s.Account != opts.Account && !slices.Contains(selected, s) {
			leftOut = append(leftOut, s.DisplayName)
		}
	}
	if len(leftOut) > 0 {
		sel.Streams.Notice("Leaving out the stacks that are not in account %s: %s.", opts.Account, strings.Join(leftOut, ", "))
	}
	for _, s := range added {
		if opts.Dependents {
			sel.Streams.Notice("Including %s, which depends on a selected stack (--exclusively leaves it out).", s.DisplayName)
		} else {
			sel.Streams.Notice("Including %s, which a selected stack depends on (--exclusively leaves it out).", s.DisplayName)
		}
	}
	return selected, nil
}

// WithoutEmpty leaves out the stacks that have no resources, for a command that needs the template of each stack. If all are empty, it
// keeps them, so that the command reports that.
func (sel *Selector) WithoutEmpty(stacks []*assembly.Stack) []*assembly.Stack {
	rest := slices.DeleteFunc(slices.Clone(stacks), func(s *assembly.Stack) bool { return template.IsEmpty(s.Template) })
	if len(rest) == 0 {
		return stacks
	}
	for _, s := range stacks {
		if !slices.Contains(rest, s) {
			sel.Streams.Notice("Leaving out %s, which has no resources.", s.DisplayName)
		}
	}
	return rest
}

// RefOf returns the identity of a stack. The account and region are empty if the stack does not specify them.
func RefOf(s *assembly.Stack) addrs.StackRef {
	return addrs.StackRef{Account: s.Account, Region: s.Region, Name: s.Name}
}

// RefsOf returns the identity of each stack, as RefOf does.
func RefsOf(stacks []*assembly.Stack) []addrs.StackRef {
	return collections.Map(stacks, RefOf)
}

// IsStack reports whether ref refers to s. An environment-agnostic stack matches any account and region.
func IsStack(s *assembly.Stack, ref addrs.StackRef) bool {
	return s.Name == ref.Name && (s.Region == "" || s.Region == ref.Region) && (s.Account == "" || s.Account == ref.Account)
}

// refusal returns the error of a command that can't do what was asked. next has the parts of diag.Say.
func refusal(code, summary string, next ...any) error {
	return diag.Diagnostics{{Severity: diag.Error, Code: code, Summary: summary}}.WithNext(next...)
}
