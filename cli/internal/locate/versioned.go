package locate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// Versioned returns the stacks in the scope that some addresses name, by their records alone. An address is a name or a construct path,
// or else a Stage, an environment or a glob. Without an address, it returns all of them. Previews keep no versions, and are left out.
func (s Scope) Versioned(all []stackview.Versioned, addresses []string) ([]stackview.Versioned, error) {
	all = slices.DeleteFunc(slices.Clone(all), func(v stackview.Versioned) bool { return v.Record.Preview || !s.Has(v.StackRef) })
	if len(addresses) == 0 {
		return all, nil
	}

	chosen := map[addrs.StackRef]bool{}
	for _, address := range addresses {
		found, err := s.versionedAt(all, address)
		if err != nil {
			return nil, err
		}
		for _, v := range found {
			chosen[v.StackRef] = true
		}
	}
	return slices.DeleteFunc(all, func(v stackview.Versioned) bool { return !chosen[v.StackRef] }), nil
}

func (s Scope) versionedAt(all []stackview.Versioned, address string) ([]stackview.Versioned, error) {
	where := func(matches func(stackview.Versioned) bool) []stackview.Versioned {
		return slices.DeleteFunc(slices.Clone(all), func(v stackview.Versioned) bool { return !matches(v) })
	}
	exact := func(text string) string { return text }

	for _, spelling := range []func(string) string{exact, strings.ToLower} {
		typed := spelling(strings.TrimSuffix(address, "/"))
		named := where(func(v stackview.Versioned) bool {
			v.Name = spelling(v.Name)
			return v.Name == typed || spelling(v.Record.Path) == typed || addrs.ParseStack(typed).Matches(v.StackRef, spelling(v.Record.Path))
		})
		if len(named) > 0 {
			return named, cmp.Or(Unambiguous(address, refsOfVersioned(named)), oneApp(address, named))
		}

		inStage := func(v stackview.Versioned) bool { return strings.HasPrefix(spelling(v.Record.Stage)+"/", typed+"/") }
		inEnvironment := func(v stackview.Versioned) bool { return spelling(v.Record.Environment) == typed }
		inGlob := func(v stackview.Versioned) bool {
			return doublestar.MatchUnvalidated(typed, spelling(v.Name)) || doublestar.MatchUnvalidated(typed, spelling(v.Record.Path))
		}
		for _, meaning := range []func(stackview.Versioned) bool{inStage, inEnvironment, inGlob} {
			if found := where(meaning); len(found) > 0 && typed != "" {
				return found, oneApp(address, found)
			}
		}
	}

	return nil, diag.Diagnostics{{
		Severity: diag.Error, Code: "stack_not_found", Summary: fmt.Sprintf("no deployed stack, Stage or environment%s matches %q", s, address),
		Detail: "only the stacks that Slipway has deployed outside a preview have versions",
	}}.WithNext(diag.Slipway("revert").Flags("--list"), " shows them.")
}

// oneApp returns an error if an address matches stacks of several apps.
func oneApp(address string, stacks []stackview.Versioned) error {
	// The first stack of an app may change, so a shared deploy connects two stacks as well.
	known := collections.Set(marksOfApp(stacks[0]))
	rest := slices.Clone(stacks[1:])
	for before := -1; before != len(rest); {
		before = len(rest)
		rest = slices.DeleteFunc(rest, func(v stackview.Versioned) bool {
			marks := marksOfApp(v)
			shares := slices.ContainsFunc(marks, func(mark string) bool { return known[mark] })
			if shares {
				maps.Copy(known, collections.Set(marks))
			}
			return shares
		})
	}
	if len(rest) == 0 {
		return nil
	}

	return diag.Diagnostics{{
		Severity: diag.Error, Code: "ambiguous_stack", Summary: fmt.Sprintf("%q matches stacks of several apps", address),
		Detail: stacks[0].String() + " and " + rest[0].String() + " have never been deployed together",
		Next:   "Name the stacks, or limit the command with --account.",
	}}
}

func marksOfApp(v stackview.Versioned) []string {
	marks := []string{v.App}
	for _, version := range v.Record.Versions {
		marks = append(marks, version.ID())
	}
	if newest := v.Record.Newest(); newest != nil {
		marks = append(marks, newest.ID())
	}
	return marks
}

func refsOfVersioned(stacks []stackview.Versioned) []addrs.StackRef {
	return collections.Map(stacks, func(v stackview.Versioned) addrs.StackRef { return v.StackRef })
}
