package command

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/feature/diagnosis"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// stackSelector chooses the stacks that a command works on.
type stackSelector struct {
	streams *views.Streams
	// plane is nil if the command works without one.
	plane Plane
	// scope limits the command to the stacks of an account or region.
	scope scope
	// home has the default account and region for stacks.
	home diagnosis.Home
}

// withDefaultEnvironment returns the stack selection options with the default account and region filled in. These defaults apply to environment-agnostic
// stacks.
func (sel *stackSelector) withDefaultEnvironment(opts assembly.SelectOptions) assembly.SelectOptions {
	opts.Home = sel.home.Account
	opts.HomeRegion = sel.home.Region
	return opts
}

// chooseStacks returns the stacks that match the patterns. It prints a notice for each stack that it adds as a dependency or a dependent.
// If --account is given, environment-agnostic stacks are assigned to that account, and stacks of other accounts are left out.
func (sel *stackSelector) chooseStacks(ctx context.Context, asm *assembly.Assembly, patterns []string, opts assembly.SelectOptions) ([]*assembly.Stack, error) {
	asm.AssignAccount(sel.scope.account)
	opts = sel.withDefaultEnvironment(opts)
	// Ignore the error, because the second call of Select below returns it too.
	everywhere, _, _ := assembly.Select(asm, patterns, opts)
	opts.Account = sel.scope.account
	opts.Unambiguous = true
	if sel.plane != nil {
		var err error
		if opts.Home, _, err = sel.plane.Identity(ctx); err != nil {
			return nil, err
		}
	}
	selected, added, err := assembly.Select(asm, patterns, opts)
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
		sel.streams.Notice("Leaving out the stacks that are not in account %s: %s.", opts.Account, strings.Join(leftOut, ", "))
	}
	for _, s := range added {
		if opts.Dependents {
			sel.streams.Notice("Including %s, which depends on a selected stack (--exclusively leaves it out).", s.DisplayName)
		} else {
			sel.streams.Notice("Including %s, which a selected stack depends on (--exclusively leaves it out).", s.DisplayName)
		}
	}
	return selected, nil
}

// withoutEmpty leaves out the stacks that have no resources, for a command that needs the template of each stack. If all are empty, it
// keeps them, so that the command reports that.
func (sel *stackSelector) withoutEmpty(stacks []*assembly.Stack) []*assembly.Stack {
	rest := slices.DeleteFunc(slices.Clone(stacks), func(s *assembly.Stack) bool { return template.IsEmpty(s.Template) })
	if len(rest) == 0 {
		return stacks
	}
	for _, s := range stacks {
		if !slices.Contains(rest, s) {
			sel.streams.Notice("Leaving out %s, which has no resources.", s.DisplayName)
		}
	}
	return rest
}

// refOf returns the identity of a stack. The account and region are empty if the stack does not specify them.
func refOf(s *assembly.Stack) runlog.StackRef {
	return runlog.StackRef{Account: s.Account, Region: s.Region, Name: s.Name}
}

func refsOf(stacks []*assembly.Stack) []runlog.StackRef {
	return collections.Map(stacks, refOf)
}

// isStack reports whether ref refers to s. An environment-agnostic stack matches any account and region.
func isStack(s *assembly.Stack, ref runlog.StackRef) bool {
	return s.Name == ref.Name && (s.Region == "" || s.Region == ref.Region) && (s.Account == "" || s.Account == ref.Account)
}
