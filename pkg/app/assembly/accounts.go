package assembly

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// AssignAccount assigns the given account to every stack that does not specify an account.
func (a *Assembly) AssignAccount(account string) {
	for _, s := range a.Stacks {
		if s.Account == "" && account != "" {
			s.Account = account
			s.AccountAssigned = true
		}
	}
}

// DependsOnAmong returns the names of the stacks that s must wait for when only the selected stacks are deployed. It is DependsOn without
// misleading names. For example, s depends on "Db" in us-east-1, but only another "Db" in eu-west-1 is selected. "Db" is then omitted,
// because the deploy would otherwise wait for the wrong stack.
func (s *Stack) DependsOnAmong(selected []*Stack) []string {
	return slices.DeleteFunc(slices.Clone(s.DependsOn), func(name string) bool {
		named := slices.DeleteFunc(slices.Clone(selected), func(other *Stack) bool { return other.Name != name })
		meant := func(other *Stack) bool {
			return slices.ContainsFunc(s.deps, func(dep *Stack) bool { return dep.ID == other.ID })
		}
		return s.deps != nil && len(named) > 0 && !slices.ContainsFunc(named, meant)
	})
}

// InOneAccount makes sure that a name typed by the user does not select stacks in several accounts. matches holds the stacks that have this
// name as their stack name, construct path or artifact ID. If they are all in one account, InOneAccount returns them all. If not, it
// returns the one stack whose construct path or artifact ID is the name. If there is not exactly one, it returns an error that lists the
// matches. home is the account of the stacks that don't specify one.
func InOneAccount(name string, matches []*Stack, home string) ([]*Stack, error) {
	account := func(s *Stack) string { return cmp.Or(s.Account, home) }
	if !slices.ContainsFunc(matches, func(s *Stack) bool { return account(s) != account(matches[0]) }) {
		return matches, nil
	}
	exact := slices.DeleteFunc(slices.Clone(matches), func(s *Stack) bool { return s.DisplayName != name && s.ID != name })
	if len(exact) == 1 {
		return exact, nil
	}
	return nil, diag.Diagnostics{{
		Severity: diag.Error, Code: "ambiguous_stack", Summary: fmt.Sprintf("stack %q is in several accounts", name), Detail: withAccounts(matches, home),
		Next: "Name the stack by its path, such as " + matches[0].DisplayName + ", or choose the account with --account.",
	}}
}

// withAccounts formats stacks for an error message, as in "Prod/Web in account 111122223333". home is the account of the stacks that don't
// specify one.
func withAccounts(stacks []*Stack, home string) string {
	var list []string
	for _, s := range stacks {
		list = append(list, s.DisplayName+" in account "+cmp.Or(s.Account, home, "(any)"))
	}
	return strings.Join(list, ", ")
}

// inAccount returns the stacks that are in o.Account or that specify no account. If o.Account is empty, it returns all stacks.
func (o SelectOptions) inAccount(stacks []*Stack) []*Stack {
	return slices.DeleteFunc(slices.Clone(stacks), func(s *Stack) bool { return o.Account != "" && cmp.Or(s.Account, o.Account) != o.Account })
}

// narrow filters by AWS account the stacks that match a pattern. The fields Account, OtherAccounts and Unambiguous of o decide which stacks
// remain, and when the match is an error.
func (o SelectOptions) narrow(pattern string, matches []*Stack) ([]*Stack, error) {
	if len(matches) == 0 {
		return nil, nil
	}
	within := o.inAccount(matches)
	first := matches[0]
	literal := pattern == first.Name || pattern == first.DisplayName || pattern == first.ID
	switch {
	case o.OtherAccounts && (!literal || len(within) == 0):
		within = matches
	case len(within) == 0:
		return nil, o.wrongAccountError(fmt.Sprintf("%q matches no stack in account %s", pattern, o.Account), matches)
	}
	if literal && o.Unambiguous {
		return InOneAccount(pattern, within, o.Home)
	}
	return within, nil
}

func (o SelectOptions) wrongAccountError(summary string, stacks []*Stack) error {
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "wrong_environment", Summary: summary, Detail: "the app has " + withAccounts(stacks, o.Home),
		Next: "Check --account and SLIPWAY_ACCOUNT. They don't override the account in a stack's env.",
	}}
}
